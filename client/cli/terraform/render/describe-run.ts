/** Describes a run: its phase, planned changes, required approvals, resources in doubt and suggested commands. */
import type { RunTaskOutcomes } from '../../../../api/terraform/review.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age, elapsed } from '../../core/render/time.js';
import { hasTfRunEnded, formatTfRunPhase } from '../plan-summary.js';
import { formatWaitReason } from '../watch/transitions.js';
import { findRequiredUserAction } from '../watch/waits.js';
import { formatWithheldOutput } from './outputs.js';
import { listAdvisoryWarnings, taskDetailLines } from './run-review.js';
import {
  formatChangeCounts,
  SHORT_DIGEST_LENGTH,
  formatTfRunType,
  formatRunCommit,
  listChangeRows,
} from '../../../../api/terraform/run-summary.js';

export interface TfDescribeOptions {
  style: Style;
  now: number;
  /** Formats a suggested command by prefixing the CLI's name. */
  formatCommand: (command: string) => string;
}

/** @param workspace the run's workspace, or undefined if it no longer exists */
export function describeTfRun(
  run: TerraformRun,
  workspace: Workspace | undefined,
  options: TfDescribeOptions & { outcomes?: RunTaskOutcomes['tasks'] },
): string[] {
  const { style, now, outcomes = [] } = options;
  return [
    ...headLines(run, options),
    ...section(
      'Warnings',
      listAdvisoryWarnings(run).map((line) => style.warn(line)),
      style,
    ),
    ...section('Approval', approvalLines(run, workspace), style),
    ...section('Tasks', taskLines(run, outcomes), style),
    ...section('Resources', resourceLines(run), style),
    ...section('In doubt', inDoubtLines(run, style), style),
    ...section('Triggers', triggerLines(run), style),
    ...section('Deliveries', deliveryLines(run, now), style),
    ...section('Outputs', outputLines(run), style),
    ...section('Next', nextCommandLines(run, options), style),
  ];
}

const section = (title: string, lines: readonly string[], style: Style): string[] =>
  lines.length === 0 ? [] : ['', style.bold(`${title}:`), ...lines.map((line) => `  ${line}`)];

function headLines(run: TerraformRun, { style, now }: TfDescribeOptions): string[] {
  const { metadata, spec, status } = run;
  const partial = status?.partial === true ? '; the plan was partially applied and the state was saved' : '';
  const link = status?.vcs?.pullRequest?.url ?? status?.vcs?.commitUrl;
  return fieldLines(
    [
      ['Run', style.bold(oneLine(metadata.name))],
      ['Namespace', oneLine(metadata.namespace ?? '')],
      ['Workspace', oneLine(spec.workspaceRef.name)],
      ['Type', formatTfRunType(run)],
      ['Phase', `${formatTfRunPhase(run)}${partial}`],
      ['Message', status?.message === undefined ? undefined : oneLine(status.message)],
      ['Waiting', formatWaitReason(run)],
      ['Requested by', status?.requester === undefined ? undefined : oneLine(status.requester)],
      ['Description', spec.description === undefined ? undefined : oneLine(spec.description)],
      ['Commit', oneLine(formatRunCommit(run) ?? '')],
      ['Link', link === undefined ? undefined : oneLine(link)],
      ['Commit status', formatCommitStatus(run)],
      ['Targets', spec.targets?.map(oneLine).join(', ')],
      ['Replace', spec.replace?.map(oneLine).join(', ')],
      ['Plan', formatChangeCounts(status)],
      [
        'Digest',
        status?.planDigest === undefined
          ? undefined
          : `${status.planDigest.slice(0, SHORT_DIGEST_LENGTH)} (${status.planDigest})`,
      ],
      ['Engine', status?.engineVersion === undefined ? undefined : oneLine(status.engineVersion)],
      ['Host', status?.host === undefined ? undefined : oneLine(status.host)],
      ['Created', timeWithAge(metadata.creationTimestamp, age(metadata.creationTimestamp, now))],
      ['Duration', status?.startTime === undefined ? undefined : elapsed(status, now)],
    ],
    style,
  );
}

function formatCommitStatus({ status }: TerraformRun): string | undefined {
  if (status?.commitStatus === undefined) return undefined;
  const { state, delivery, errorMessage } = status.commitStatus;
  return oneLine(`${state} (${delivery}${errorMessage === undefined ? '' : `: ${errorMessage}`})`);
}

/** Shows the required approvers, the deadline and the reviews so far. */
function approvalLines(run: TerraformRun, workspace: Workspace | undefined): string[] {
  const { status } = run;
  const answers = (status?.answers ?? []).map(({ user, at, answer, comment }) =>
    oneLine(`${answer} by ${user} at ${at}${comment === undefined ? '' : `: ${comment}`}`),
  );
  if (status?.phase !== 'apply_pending') return answers;
  const { approvers, quorum = 1, excludeRequester } = workspace?.spec.approval ?? {};
  const named = [...(approvers?.users ?? []), ...(approvers?.groups ?? []).map((group) => `group ${group}`)];
  const who = named.length === 0 ? 'any user with the approve verb on the workspace' : named.join(', ');
  return [
    oneLine(`needs ${quorum} of: ${who}${excludeRequester === true ? '; excluding the requester' : ''}`),
    ...(status.approveBy === undefined
      ? []
      : [`the run is cancelled unless approved by ${oneLine(status.approveBy)}`]),
    ...(status.acknowledge ?? []).map(({ word, why }) => oneLine(`must acknowledge ${word}: ${why}`)),
    ...answers,
  ];
}

function taskLines({ status }: TerraformRun, outcomes: RunTaskOutcomes['tasks']): string[] {
  const tasks = status?.taskResults ?? [];
  if (tasks.length === 0) return [];
  const rows = tasks.map(({ name, stage, enforcementLevel, status: result, message, overrideBy }) => [
    name,
    stage,
    enforcementLevel,
    result,
    oneLine(overrideBy === undefined ? (message ?? '') : `overridden by ${overrideBy}; ${message ?? ''}`),
  ]);
  const [header = '', ...lines] = renderTextTable(['TASK', 'STAGE', 'LEVEL', 'RESULT', ''], rows);
  return [
    header,
    ...tasks.flatMap((task, at) => [
      lines[at] ?? '',
      ...taskDetailLines(task, outcomes).map((line) => `  ${line}`),
    ]),
  ];
}

function resourceLines(run: TerraformRun): string[] {
  const { rows: changes, leftOut: omitted } = listChangeRows(run);
  const hasIds = changes.some(({ resourceId }) => resourceId !== undefined);
  const rows = changes.map(({ action, address, applyStatus = '', resourceId = '' }) => [
    action,
    oneLine(address),
    applyStatus,
    ...(hasIds ? [oneLine(resourceId)] : []),
  ]);
  return [
    ...(rows.length === 0
      ? []
      : renderTextTable(['ACTION', 'ADDRESS', 'APPLY', ...(hasIds ? ['ID'] : [])], rows)),
    ...(omitted > 0 ? [`and ${omitted} more`] : []),
  ];
}

const inDoubtLines = ({ status }: TerraformRun, style: Style): string[] =>
  (status?.inDoubt ?? []).map(({ address, action, id }) =>
    style.bad(
      oneLine(`${action} ${address}${id === undefined ? '' : `, id ${id}`}: may or may not have happened`),
    ),
  );

/** Renders the triggers that fire after the run. */
export function triggerLines({ status }: Pick<TerraformRun, 'status'>): string[] {
  const rows = (status?.triggers ?? []).map((trigger) => [
    oneLine(trigger.name),
    oneLine(trigger.target),
    trigger.temporarilyDisabled === true ? `${trigger.status}, disabled` : trigger.status,
    oneLine(trigger.targetRun ?? trigger.errorMessage ?? trigger.disabledBy ?? ''),
  ]);
  return rows.length === 0 ? [] : renderTextTable(['TRIGGER', 'TARGET', 'STATUS', ''], rows);
}

/** Renders the run's notification deliveries. */
export function deliveryLines({ status }: Pick<TerraformRun, 'status'>, now: number): string[] {
  const rows = (status?.notifications ?? []).map((delivery) => [
    oneLine(delivery.name),
    delivery.event,
    delivery.status,
    delivery.responseStatusCode === undefined ? '' : String(delivery.responseStatusCode),
    String(delivery.retryCount ?? 0),
    age(delivery.completedAt, now),
    oneLine(delivery.errorMessage ?? ''),
  ]);
  return rows.length === 0
    ? []
    : renderTextTable(['TARGET', 'EVENT', 'STATUS', 'ANSWER', 'RETRIES', 'AGE', ''], rows);
}

const outputLines = ({ status }: TerraformRun): string[] =>
  [
    ...Object.entries(status?.outputs ?? {}).map(([name, value]) => `${name} = ${value}`),
    ...(status?.withheldOutputs ?? []).map(formatWithheldOutput),
  ].map(oneLine);

/** Suggests commands for the run's current phase. */
function nextCommandLines(run: TerraformRun, { formatCommand }: TfDescribeOptions): string[] {
  const { metadata, spec, status } = run;
  const wait = findRequiredUserAction(run);
  const show = status?.phase === 'apply_pending' ? [`tf show ${metadata.name}`] : [];
  if (wait !== undefined) return [...show, ...wait.next].map(formatCommand);
  if (!hasTfRunEnded(run))
    return [formatCommand(`tf watch ${metadata.name}`), formatCommand(`tf logs ${metadata.name} --follow`)];
  switch (status?.phase) {
    case 'apply_unknown':
      return [
        formatCommand(`tf get runs -w ${spec.workspaceRef.name}`),
        formatCommand(`tf describe workspace/${spec.workspaceRef.name}`),
      ];
    case 'failed':
      return [formatCommand(`tf logs ${metadata.name}`)];
    case 'success':
      return [formatCommand(`tf show ${metadata.name}`)];
    case 'applied':
      return status.withheldOutputs?.some(({ reason }) => reason === 'TooLarge') === true
        ? [formatCommand(`tf output ${spec.workspaceRef.name}`)]
        : [];
    default:
      return [];
  }
}
