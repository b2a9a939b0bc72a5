import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import type { FlowObject } from '../../../../api/task-flow/kind.js';
import { STATE_QUERY } from '../../../../workflows/task-flow/contract.js';
import type { FlowReport } from '../../../../workflows/task-flow/contract.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { describeFlow } from '../describe.js';
import type { CommandContext } from '../../core/context.js';
import type { Subject } from '../../core/kind-support.js';

const QUERY_MS = 3000;

/** Shows the state that the workflow reports or, if it cannot be queried, the object's status. */
export async function describeFlowObject(
  { context, cluster, object }: Subject<FlowObject>,
  target: string,
): Promise<void> {
  const { terminal, formatCommand } = context;
  const report = await queryWorkflow(context, cluster, object).catch(() => undefined);
  if (report === undefined) terminal.note("cannot query the workflow; showing the object's status instead");
  const layout = { target, formatCommand, style: terminal.outStyle, now: cluster.kube.now() };
  terminal.out(describeFlow(report ?? object.status ?? {}, layout).join('\n'));
}

async function queryWorkflow(
  context: CommandContext,
  cluster: ClusterConnection,
  { metadata }: FlowObject,
): Promise<FlowReport | undefined> {
  const recorded = parseEpochAnnotation(metadata);
  if (recorded === undefined) return undefined;
  const temporal = await openClusterTemporal(context, cluster, {
    recordedNamespace: undefined,
    whose: metadata.name,
  });
  try {
    const handle = temporal.client.workflow.getHandle(recorded.workflowId);
    const [report, { raw }] = await temporal.client.withDeadline(Date.now() + QUERY_MS, () =>
      Promise.all([handle.query<FlowReport>(STATE_QUERY), handle.describe()]),
    );
    return raw.workflowExecutionInfo?.firstRunId === recorded.firstRunId ? report : undefined;
  } finally {
    await temporal.close();
  }
}
