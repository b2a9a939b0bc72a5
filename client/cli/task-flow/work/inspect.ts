/** Implements `flow get`, `flow describe` and `flow watch`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import type { FlowObject } from '../../../../api/task-flow/kind.js';
import { STATE_QUERY } from '../../../../workflows/task-flow/contract.js';
import type { FlowReport } from '../../../../workflows/task-flow/contract.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { OutputFormat } from '../../core/output-format.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { findFlowCondition, describeFlow } from '../describe.js';
import { discoverFlowKinds, findFlowObject, resolveFlowKind } from '../kinds.js';

const QUERY_MS = 3000;
const WATCH_MS = 500;
const MANUAL_ACTION_REASONS = ['AwaitingRescue', 'SelectLoop', 'StatusUnknown', 'Paused', 'Protected'];

function statusCells({ status }: FlowObject): string[] {
  const { name = '', task = '', idx = 0, tasks = [] } = status?.operationContext ?? {};
  return [status?.status ?? '', name, task && `${idx}/${tasks.length} ${task}`].map((cell) => oneLine(cell));
}

/** Lists objects with flows. */
export async function getFlows(
  context: CommandContext,
  target: string | undefined,
  format: OutputFormat | undefined,
): Promise<number> {
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const [kindName, name] = target?.split('/') ?? [];
  const all = await discoverFlowKinds(cluster);
  const kinds =
    kindName === undefined ? all.filter(({ role }) => role === 'flows') : [resolveFlowKind(all, kindName)];
  const lists = await Promise.all(
    kinds.map((kind) =>
      kube.list<FlowObject & { kind: string }>(kind, {
        namespace,
        fieldSelector: name && `metadata.name=${name}`,
      }),
    ),
  );
  const objects = lists.flatMap(({ items }) => items);
  const rows = objects.map((object) => [
    `${object.kind.toLowerCase()}/${object.metadata.name}`,
    ...statusCells(object),
    age(object.metadata.creationTimestamp, kube.now()),
  ]);
  if (format !== undefined)
    await printValue(context.terminal, asList(objects.map(withoutManagedFields)), format);
  else if (rows.length === 0) context.terminal.note(`nothing found in namespace ${namespace}`);
  else context.terminal.out(renderTextTable(['NAME', 'STATUS', 'FLOW', 'TASK', 'AGE'], rows).join('\n'));
  return name !== undefined && rows.length === 0 ? EXIT.error : EXIT.ok;
}

/** Shows the state that the workflow reports or, if it cannot be queried, the object's status. */
export async function describeFlowObject(context: CommandContext, target: string): Promise<number> {
  const { terminal, formatCommand } = context;
  const cluster = await context.openCluster();
  const { object } = await findFlowObject(cluster, target);
  const report = await queryWorkflow(context, cluster, object).catch(() => undefined);
  if (report === undefined) terminal.note("cannot query the workflow; showing the object's status instead");
  terminal.out(
    describeFlow(report ?? object.status ?? {}, {
      target,
      formatCommand,
      style: terminal.outStyle,
      now: cluster.kube.now(),
    }).join('\n'),
  );
  return EXIT.ok;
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

/** Prints a line for each change until the object is ready, fails, needs manual action or is deleted. */
export async function watchFlow(context: CommandContext, target: string): Promise<number> {
  const { terminal } = context;
  const cluster = await context.openCluster();
  const { key } = await findFlowObject(cluster, target);
  for (let last = ''; ; await sleep(WATCH_MS)) {
    const object = await cluster.kube.get<FlowObject>(key);
    const line =
      object === undefined
        ? 'gone'
        : [...statusCells(object), oneLine(waitMessage(object))].filter(Boolean).join('  ');
    if (line !== last)
      terminal.out(`${terminal.outStyle.dim(new Date().toISOString().slice(11, 19))}  ${line}`);
    last = line;
    const code = object === undefined ? EXIT.ok : exitCodeOf(object);
    if (code === undefined) continue;
    if (code !== EXIT.ok) terminal.note(`see: ${context.formatCommand(`flow describe ${target}`)}`);
    return code;
  }
}

function exitCodeOf({ metadata, status = {} }: FlowObject): number | undefined {
  const ready = findFlowCondition(status, 'Ready');
  if (ready?.status === 'True' && status.observedGeneration === metadata.generation) return EXIT.ok;
  if (
    ready?.reason === 'Failed' ||
    ready?.reason === 'Archived' ||
    findFlowCondition(status, 'Succeeded')?.status === 'False'
  )
    return EXIT.runFailed;
  return MANUAL_ACTION_REASONS.includes(findFlowCondition(status, 'Progressing')?.reason ?? '')
    ? EXIT.waits
    : undefined;
}

/** Returns what the current task is waiting for or, without a flow, why the object is not ready. */
function waitMessage({ status = {} }: FlowObject): string {
  const ready = findFlowCondition(status, 'Ready');
  return (status.operationContext ?? (ready?.status === 'True' ? undefined : ready))?.message ?? '';
}
