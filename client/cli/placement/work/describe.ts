import { errorMessage } from '../../../../api/core/errors.js';
import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import { RAMEN_API } from '../../../../api/placement/names.js';
import { isMetro } from '../../../../api/placement/policy.js';
import { moveOf, describeMove } from '../../../../api/placement/move.js';
import type { DRPlacementControl, DRPolicy } from '../../../../api/placement/types.js';
import {
  PLACEMENT_PROGRESS_QUERY,
  type PlacementProgress,
  type PlanView,
} from '../../../../workflows/placement/contract.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { withoutManagedFields } from '../../core/output.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { formatDrpcPhase, type LoadedDrpc } from '../control.js';
import { FIX, suggestNextSteps } from '../next-steps.js';
import { listSituationFields } from '../situation.js';

const QUERY_MS = 10_000;

export async function describePlacement(context: CommandContext, loaded: LoadedDrpc): Promise<void> {
  const { out } = context.terminal;
  // Print the hub's state first, because Temporal may be slow or unavailable.
  for (const line of statusLines(context, loaded.control, await hasMetroPolicy(loaded))) out(line);
  for (const line of progressLines(context, await findProgress(context, loaded))) out(line);
  // The lines above already have the rest of a message.
  const advice = suggestNextSteps(context, loaded.control).map((text) => text.split(FIX).at(-1) ?? text);
  for (const line of section(context, 'What to do', advice)) out(line);
}

/** The output of `placement describe -o json`. */
export const readPlacementDetails = async (context: CommandContext, loaded: LoadedDrpc): Promise<object> => ({
  object: withoutManagedFields(loaded.control),
  progress: await findProgress(context, loaded),
});

const findProgress = (context: CommandContext, loaded: LoadedDrpc): Promise<PlacementProgress | undefined> =>
  queryProgress(context, loaded).catch((error: unknown) => {
    const reasons = [errorMessage(error), ...(error instanceof CliError ? error.hints : [])];
    context.terminal.note(`cannot show steps and cluster states: ${reasons.join('; ')}`);
    return undefined;
  });

async function queryProgress(
  context: CommandContext,
  { hub, control }: LoadedDrpc,
): Promise<PlacementProgress | undefined> {
  const epoch = parseEpochAnnotation(control.metadata);
  if (epoch === undefined) return undefined;
  const temporal = await openClusterTemporal(context, hub, {
    recordedNamespace: undefined,
    whose: `placement "${control.metadata.name}"`,
  });
  const handle = temporal.client.workflow.getHandle(epoch.workflowId);
  try {
    return await temporal.client.withDeadline(Date.now() + QUERY_MS, () =>
      handle.query<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY),
    );
  } finally {
    await temporal.close();
  }
}

const section = ({ terminal }: CommandContext, title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : ['', terminal.outStyle.bold(title), ...lines.map((line) => `  ${line}`)];

const tableLines = (cells: string[][]): string[] => {
  const [first, ...others] = cells.map((row) => row.map(oneLine));
  return first === undefined ? [] : renderTextTable(first, others);
};

/** If the policy cannot be read, the output errs toward warning of data loss. */
async function hasMetroPolicy({ hub, control }: LoadedDrpc): Promise<boolean> {
  const key = { apiVersion: RAMEN_API, kind: 'DRPolicy', name: control.spec.drPolicyRef.name ?? '' };
  const policy = await hub.kube.get<DRPolicy>(key).catch(() => undefined);
  return policy !== undefined && isMetro(policy);
}

function statusLines(context: CommandContext, control: DRPlacementControl, sharesStorage: boolean): string[] {
  const { metadata, spec, status } = control;
  const synced = status?.lastGroupSyncTime;
  const fields = fieldLines(
    [
      ['Application', `${metadata.namespace ?? ''}/${metadata.name}`],
      ...listSituationFields(control, { now: context.now(), isMetro: sharesStorage }),
      ['Requested', oneLine(describeMove(moveOf(spec)))],
      ['State', formatDrpcPhase(control)],
      ['Last sync', timeWithAge(synced, age(synced, context.now()))],
      ['Policy', oneLine(`drpolicies.ramendr.openshift.io/${spec.drPolicyRef.name ?? ''}`)],
      ['Workflow', oneLine(parseEpochAnnotation(metadata)?.workflowId ?? 'none yet')],
    ],
    context.terminal.outStyle,
  );
  const conditions = (status?.conditions ?? []).map((one) => [
    one.type,
    one.status,
    one.reason,
    one.type === 'Stuck' && one.reason !== 'ActivityFailing' ? '' : (one.message?.split(FIX)[0] ?? ''),
  ]);
  return [...fields, ...section(context, 'Conditions', tableLines(conditions))];
}

function progressLines(context: CommandContext, progress: PlacementProgress | undefined): string[] {
  if (progress === undefined) return [];
  const now = context.now();
  const [plan, ...earlier] = [...(progress.plan === undefined ? [] : [progress.plan]), ...progress.past];
  const answers = Object.entries(progress.answers).map(([cluster, { kind, state, message, at }]) => [
    cluster,
    kind,
    `checked ${age(at, now)} ago`,
    state ?? message ?? '',
  ]);
  return [
    ...(plan === undefined ? [] : section(context, titleOf(plan), tableLines(stepRows(plan, now)))),
    ...section(context, 'Last cluster states', tableLines(answers)),
    ...section(
      context,
      'Earlier plans',
      tableLines(earlier.map((one) => [titleOf(one), `${age(one.endedAt, now)} ago`])),
    ),
  ];
}

function titleOf({ plan, action, sequence, home, target, done }: PlanView): string {
  const what = { test: 'Test', revert: 'End of the test' }[sequence as string] ?? action;
  return `Plan ${plan}: ${what} ${home === target || what !== action ? 'on' : `from ${home} to`} ${target}, ${done ?? 'running'}`;
}

const stepRows = ({ steps, endedAt }: PlanView, now: number): string[][] =>
  steps.map(({ summary, startedAt }, index) => {
    const end = steps[index + 1]?.startedAt ?? endedAt;
    const seconds = ((end === undefined ? now : Date.parse(end)) - Date.parse(startedAt)) / 1000;
    return [summary, `${seconds.toFixed(1)}s`.padStart(7), end === undefined ? 'in progress' : ''];
  });
