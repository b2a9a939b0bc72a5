/** Formats the changes between two versions of a run, one line per change. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { findRunObstacle } from '../../../../api/terraform/view/waits.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';
import { formatTfRunPhase, formatPlanSummary } from '../plan-summary.js';
import { hasTaskFailed } from '../../../../api/terraform/run-summary.js';

/** Returns a line for each change, or for the whole status if there is no previous version. */
export function transitionLines(
  before: TerraformRun | undefined,
  after: TerraformRun,
  style: Style,
): string[] {
  const lines: string[] = [];
  if (before === undefined || formatTfRunPhase(before) !== formatTfRunPhase(after))
    lines.push(phaseLine(after, style));
  const plan = formatPlanSummary(after.status);
  if (plan !== undefined && plan !== formatPlanSummary(before?.status)) lines.push(`  plan: ${plan}`);
  lines.push(...taskLines(before, after, style), ...resourceLines(before, after, style));
  for (const answer of (after.status?.answers ?? []).slice(before?.status?.answers?.length ?? 0)) {
    const comment = answer.comment === undefined ? '' : `: ${oneLine(answer.comment)}`;
    lines.push(
      `  ${answer.answer === 'approve' ? 'approved' : 'rejected'} by ${oneLine(answer.user)}${comment}`,
    );
  }
  lines.push(...triggerLines(before, after));
  const waiting = formatWaitReason(after);
  if (waiting !== undefined && waiting !== (before === undefined ? undefined : formatWaitReason(before)))
    lines.push(`  ${style.warn(`waiting: ${waiting}`)}`);
  return lines;
}

function phaseLine(run: TerraformRun, style: Style): string {
  const { phase = 'pending', message } = run.status ?? {};
  const text = formatTfRunPhase(run);
  const suffix = message === undefined ? '' : `: ${oneLine(message)}`;
  switch (phase) {
    case 'success':
    case 'planned_and_finished':
    case 'applied':
      return `${style.sign('Succeeded')} ${style.good(text)}${suffix}`;
    case 'failed':
    case 'apply_unknown':
      return `${style.sign('Failed')} ${style.bad(text)}${suffix}`;
    case 'cancelled':
      return `${style.sign('Cancelled')} ${style.dim(text)}${suffix}`;
    default:
      return `${style.sign('Running')} ${text}${suffix}`;
  }
}

function taskLines(before: TerraformRun | undefined, after: TerraformRun, style: Style): string[] {
  const keyOf = ({ stage, name, status }: { stage: string; name: string; status: string }): string =>
    `${stage}/${name}/${status}`;
  const known = new Set((before?.status?.taskResults ?? []).map(keyOf));
  return (after.status?.taskResults ?? [])
    .filter((result) => !known.has(keyOf(result)))
    .map(({ stage, name, enforcementLevel, status, message }) => {
      const isFailure = hasTaskFailed({ status });
      const text = `${status}${message === undefined ? '' : `: ${oneLine(message)}`}`;
      return `  task ${name} (${enforcementLevel}, ${stage}) ${isFailure ? style.bad(text) : text}`;
    });
}

function resourceLines(before: TerraformRun | undefined, after: TerraformRun, style: Style): string[] {
  const known = new Map(
    (before?.status?.resources ?? []).map(({ resourceAddress, applyStatus }) => [
      resourceAddress,
      applyStatus,
    ]),
  );
  return (after.status?.resources ?? [])
    .filter(
      ({ resourceAddress, applyStatus }) =>
        applyStatus !== 'pending' && known.get(resourceAddress) !== applyStatus,
    )
    .map(({ resourceAddress, action, applyStatus }) => {
      const text = `${action} ${applyStatus}`;
      const isFailure = applyStatus === 'failed' || applyStatus === 'unknown';
      return `  ${oneLine(resourceAddress)} ${isFailure ? style.bad(text) : text}`;
    });
}

function triggerLines(before: TerraformRun | undefined, after: TerraformRun): string[] {
  const known = new Set((before?.status?.triggers ?? []).map(({ name, status }) => `${name}/${status}`));
  return (after.status?.triggers ?? [])
    .filter(({ name, status }) => status !== 'pending' && !known.has(`${name}/${status}`))
    .map(({ name, target, status, targetRun, errorMessage }) => {
      const why = errorMessage === undefined ? '' : `: ${oneLine(errorMessage)}`;
      return `  trigger ${name} for ${target} ${status}${targetRun === undefined ? '' : `, run ${targetRun}`}${why}`;
    });
}

function formatWaitReason(run: TerraformRun): string | undefined {
  const wait = findRunObstacle(run);
  return wait && oneLine(`${wait.reason}: ${wait.message}`);
}
