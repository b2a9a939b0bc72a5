import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import type { FlowObject } from '../../../../api/task-flow/kind.js';
import { STATE_QUERY } from '../../../../workflows/task-flow/contract.js';
import type { FlowReport } from '../../../../workflows/task-flow/contract.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { openClusterTemporal } from '../../core/temporal.js';
import type { CommandContext } from '../../core/context.js';
import type { Subject, KindDetails } from '../../core/kind-support.js';
import { buildFlowDetails } from '../describe.js';

const QUERY_MS = 3000;

/** Reads the state that the workflow reports or, if it cannot be queried, the object's status. */
export async function loadFlowDetails(
  { context, cluster, object }: Subject<FlowObject>,
  target: string,
): Promise<KindDetails> {
  const { terminal } = context;
  const report = await queryWorkflow(context, cluster, object).catch(() => undefined);
  if (report === undefined) terminal.note("cannot query the workflow; showing the object's status instead");
  return buildFlowDetails(object.status ?? {}, report, target);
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
