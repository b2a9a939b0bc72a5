import { checkContinuable } from '../../../../api/plan/continuation.js';
import { isCatchUp, listOwedSteps } from '../../../../api/plan/runs/owed-steps.js';
import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import { hasEffects } from '../../../../api/plan/undo/effects.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listRunItemEdges } from '../transitions.js';
import { findConditionsNeedingAttention, describeCondition } from './attention.js';
import { actionMessages, formatOutcomeNote } from './execution-tree.js';
import type { Style } from '../../core/render/style.js';
import { withoutRepeats } from '../../core/render/repeats.js';
import { oneLine } from '../../core/render/text.js';
import { elapsed } from '../../core/render/time.js';
import { formatRepeatedRevert } from './repeated-revert.js';
import { awaitsOtherCluster } from '../../../../api/plan/undo/other-cluster.js';
import { describeRisk } from '../../../../api/plan/consent.js';
import { buildConsentedSpec, listOpenRisks } from '../../../../api/plan/runs/consented-spec.js';
import { adviseOnConsent } from '../consent.js';

/** Renders a run's result, its failed actions and the suggested next commands. */
export function outcomeLines(
  execution: DRPlanExecution,
  options: { style: Style; formatCommand: (command: string) => string; now: number },
): string[] {
  const { style, formatCommand, now } = options;
  const { metadata, spec, status } = execution;
  const phase = status?.phase ?? '';
  const time = elapsed(status ?? {}, now);
  // Failures are listed below, one line per action.
  const message = withoutRepeats(
    formatOutcomeNote(status ?? {}),
    actionMessages(status?.stageStatuses ?? []),
  );
  const lines = [
    `${style.sign(phase)} ${style.bold(metadata.name)} ${style.phase(phase)}${time === '' ? '' : ` in ${time}`}${
      message === '' ? '' : `: ${oneLine(message)}`
    }`,
  ];
  for (const { path, note } of failedActions(execution)) {
    lines.push(`  ${style.bad(path)}  ${oneLine(note)}`);
  }
  for (const condition of findConditionsNeedingAttention(status?.conditions ?? [], true)) {
    lines.push(`  ${style.warn(oneLine(describeCondition(condition)))}`);
  }
  const cleanedUp = status?.conditions?.find(
    ({ type, status: value }) => type === 'CleanedUp' && value === 'True',
  );
  if (cleanedUp !== undefined) lines.push(`  ${oneLine(cleanedUp.message)}`);
  for (const { level, at, action, message: finding } of status?.preflight?.findings ?? [])
    lines.push(
      `  ${(level === 'Problem' ? style.bad : style.warn)(oneLine(`${level} at ${at} (${action})`))}  ${oneLine(finding)}`,
    );
  const canBeReverted = spec.operationType === 'Execute' && cleanedUp === undefined && hasEffects(status);
  const next = [`details: ${formatCommand(`describe ${metadata.name}`)}`];
  if (phase !== 'Succeeded') next.push(`timeline: ${formatCommand(`logs ${metadata.name}`)}`);
  if (status?.continuedBy !== undefined)
    next.push(`it was continued: ${formatCommand(`describe ${status.continuedBy.name}`)}`);
  const consent = adviseOnConsent(execution);
  if (consent !== undefined) {
    for (const entry of listOpenRisks(execution))
      lines.push(`  ${style.warn(oneLine(`not accepted: ${entry}`))}  ${describeRisk(entry)}`);
    next.push(...consent.notes.map(oneLine));
    if (consent.command !== undefined)
      next.push(`to accept that and go on: ${formatCommand(consent.command)}`);
  } else if (checkContinuable(execution) === undefined)
    next.push(`to continue after fixing the cause: ${formatCommand(`continue ${metadata.name}`)}`);
  // The command above does the steps that lacked consent.
  const repeated = buildConsentedSpec(execution)?.repeatActions ?? [];
  if (listOwedSteps(execution).length > repeated.length && phase === 'Succeeded')
    next.push(
      `to do the tolerated stops once their target is back (other writes need --repeat or --skip): ${formatCommand(`continue ${metadata.name} --owed --reason TEXT`)}`,
    );
  if (canBeReverted)
    next.push(
      `to revert${isCatchUp(status) ? ' the whole recovery' : ''}: ${formatCommand(`revert ${metadata.name}`)}`,
    );
  const mayBeIncomplete =
    consent === undefined &&
    phase !== 'Succeeded' &&
    status?.conditions?.some(({ reason }) => reason === 'NothingToUndo') !== true;
  if (spec.operationType === 'Revert' && mayBeIncomplete && spec.revertExecutionRef !== undefined) {
    next.push(`to resume the revert after fixing the cause: ${formatRepeatedRevert(spec, formatCommand)}`);
  } else if (awaitsOtherCluster(status?.stageStatuses)) {
    next.push(`to undo the rest after moving back: ${formatRepeatedRevert(spec, formatCommand)}`);
  } else if (
    spec.operationType === 'Revert' &&
    spec.undoUnknown !== true &&
    listActionStatuses(status?.stageStatuses).some(({ reason }) => reason === 'MayHaveRun')
  ) {
    next.push(
      `to undo the steps that may have run: ${formatRepeatedRevert({ ...spec, undoUnknown: true }, formatCommand)}`,
    );
  }
  return [...lines, ...next.map((line) => style.dim(`  ${line}`))];
}

const failedActions = (execution: DRPlanExecution): { path: string; note: string }[] =>
  listRunItemEdges(execution).flatMap(({ edge, item }) =>
    edge === 'end' && item.step.level === 'action' && item.step.phase === 'Failed' ? item : [],
  );
