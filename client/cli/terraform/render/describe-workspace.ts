/** Describes a workspace: its state, its lock holder, its active and waiting runs, and the resources in doubt. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { findTfCondition, hasTfRunEnded, formatTfRunPhase } from '../plan-summary.js';
import { findRequiredUserAction } from '../watch/waits.js';
import type { TfDescribeOptions } from './describe-run.js';
import { formatChangeCounts, formatTfRunType } from '../../../../api/terraform/run-summary.js';

const MAX_RUNS = 10;

/** @param runs the workspace's runs, newest first */
export function describeWorkspace(
  workspace: Workspace,
  runs: readonly TerraformRun[],
  options: TfDescribeOptions,
): string[] {
  const { style, now } = options;
  const title = (text: string): string[] => ['', style.bold(`${text}:`)];
  const rows = runs
    .slice(0, MAX_RUNS)
    .map((run) => [
      run.metadata.name,
      formatTfRunType(run),
      formatTfRunPhase(run),
      formatChangeCounts(run.status) ?? '',
      age(run.metadata.creationTimestamp, now),
    ]);
  const inDoubt = workspace.status?.inDoubt ?? [];
  const next = nextCommandLines(workspace, runs, options);
  return [
    ...headLines(workspace, runs, options),
    ...(inDoubt.length === 0 ? [] : title('In doubt')),
    ...inDoubt.map(({ address, action, id }) =>
      style.bad(`  ${oneLine(`${action} ${address}${id === undefined ? '' : `, id ${id}`}`)}`),
    ),
    ...(rows.length === 0 ? [] : title('Runs')),
    ...(rows.length === 0
      ? []
      : renderTextTable(['RUN', 'TYPE', 'PHASE', 'PLAN', 'AGE'], rows).map((line) => `  ${line}`)),
    ...(next.length === 0 ? [] : title('Next')),
    ...next.map((line) => `  ${line}`),
  ];
}

function headLines(
  workspace: Workspace,
  runs: readonly TerraformRun[],
  { style, now }: TfDescribeOptions,
): string[] {
  const { metadata, spec, status } = workspace;
  const ready = findTfCondition(workspace, 'Ready');
  const state = status?.stateVersion;
  return fieldLines(
    [
      ['Workspace', style.bold(oneLine(metadata.name))],
      ['Namespace', oneLine(metadata.namespace ?? '')],
      [
        'Engine',
        `${spec.engine ?? 'terraform'} ${spec.terraformVersion ?? 'latest'}, ${spec.executionMode ?? 'local'}`,
      ],
      [
        'Ready',
        ready === undefined
          ? 'not reconciled yet'
          : oneLine(`${ready.status} ${ready.reason}: ${ready.message}`),
      ],
      ['State', status?.state],
      ['Held by', formatLockHolder(workspace, runs, now)],
      ['Locked', spec.locked === true ? oneLine(spec.lockReason ?? 'no reason given') : undefined],
      [
        'Version',
        state === undefined
          ? undefined
          : `serial ${state.serial}, ${state.resourceCount ?? 0} resources, lineage ${oneLine(state.lineage)}`,
      ],
      [
        'Applies',
        spec.planOnly === true ? 'never' : spec.autoApply === true ? 'automatically' : 'after approval',
      ],
      ['Waiting', status?.waitingRuns === undefined ? undefined : `${status.waitingRuns} runs`],
      ['Drift', formatDrift(workspace, now)],
      ['Commit', status?.vcs?.commit === undefined ? undefined : oneLine(status.vcs.commit)],
      ['VCS', formatCondition(workspace, 'VcsReady')],
      ['Inventory', formatCondition(workspace, 'InventorySynced')],
      ['Created', timeWithAge(metadata.creationTimestamp, age(metadata.creationTimestamp, now))],
    ],
    style,
  );
}

function formatCondition(workspace: Workspace, type: string): string | undefined {
  const found = findTfCondition(workspace, type);
  return found && oneLine(`${found.reason}: ${found.message}`);
}

/** The lock identifies a run by uid, so this looks up the run's name. */
function formatLockHolder(
  { status }: Workspace,
  runs: readonly TerraformRun[],
  now: number,
): string | undefined {
  const { lock } = status ?? {};
  if (lock === undefined) return undefined;
  const holder = runs.find(({ metadata }) => metadata.uid === lock.holder)?.metadata.name ?? lock.holder;
  const since = lock.since === undefined ? '' : ` since ${lock.since} (${age(lock.since, now)})`;
  return oneLine(`${lock.kind} ${holder}${since}${lock.reason === undefined ? '' : `: ${lock.reason}`}`);
}

function formatDrift({ status }: Workspace, now: number): string | undefined {
  const { drift } = status ?? {};
  if (drift === undefined) return undefined;
  const found = drift.hasDrift
    ? `${drift.driftCount ?? 0} of ${drift.totalResources ?? '?'} resources differ: ${(drift.resources ?? []).join(', ')}`
    : 'none';
  const error = drift.errorMessage === undefined ? '' : `, ${drift.errorMessage}`;
  return oneLine(`${found} (check ${drift.checkStatus}${error}, ${age(drift.lastCheckAt, now)} ago)`);
}

function nextCommandLines(
  workspace: Workspace,
  runs: readonly TerraformRun[],
  { formatCommand }: TfDescribeOptions,
): string[] {
  const { metadata, spec, status } = workspace;
  if (spec.locked === true) return [formatCommand(`tf unlock ${metadata.name}`)];
  const resolve = formatCommand(`tf resolve ${metadata.name} --reason "what was found"`);
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.reason;
  if (ready === 'FormerState') return [formatCommand(`tf adopt ${metadata.name}`), resolve];
  if (ready === 'StateWentBack') return [formatCommand(`tf state versions ${metadata.name}`), resolve];
  if (status?.state === 'needs_reconcile') {
    const live = runs.find((run) => run.spec.reconcile === true && !hasTfRunEnded(run));
    const wait = live === undefined ? undefined : findRequiredUserAction(live);
    return [
      ...(wait?.next ?? []).map(formatCommand),
      ...(live === undefined ? [formatCommand(`tf run ${metadata.name} --reconcile`)] : []),
      resolve,
    ];
  }
  const waiting = runs.map(findRequiredUserAction).find((wait) => wait !== undefined);
  if (waiting !== undefined) return waiting.next.map(formatCommand);
  if (status?.lock?.kind === 'user') return [formatCommand(`tf state unlock ${metadata.name}`)];
  return runs.some((run) => !hasTfRunEnded(run)) ? [] : [formatCommand(`tf run ${metadata.name}`)];
}
