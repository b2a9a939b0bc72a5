/** What the runs of an application's plans mean for its status (O13.6). The functions are pure. */
import { isTerminalExecution } from '../../core/phase.js';
import type { Risk } from '../consent.js';
import { listOpenAttempts } from '../effects/attempts.js';
import { isSkipAllRevert } from '../effects/skip-all.js';
import { isCatchUp } from '../runs/owed-steps.js';
import { flatMapActions } from '../status-actions.js';
import type { ActionStatus, DRPlan, DRPlanExecution, ExecutionRecord } from '../types.js';
import { isPassive, mayHaveEffect } from '../undo/action-effect.js';
import { groupEntries } from './entries.js';
import { applyLosses } from './losses.js';
import {
  findDestination,
  findOtherSite,
  findRestartedSite,
  formatDataRisk,
  formatRestartRisk,
  isOvertaken,
} from './moves.js';
import type { DRApplication, DRApplicationStatus } from './schema.js';

/** An entry of the history of the plan that moves the application to `to`. */
export type MoveRecord = ExecutionRecord & {
  to: string;
  /** A move in the other direction has stopped halfway, and is still in effect. */
  followsAttempt?: boolean;
};

/** An Approval of a move stands for work. */
export const hasMoveEffect = (action: ActionStatus): boolean =>
  action.type === 'Approval' ? action.phase === 'Succeeded' : !isPassive(action) && mayHaveEffect(action);

export const isNewPlannedRun = ({ spec }: DRPlanExecution): boolean =>
  spec.operationType === 'Execute' &&
  spec.continueExecutionRef === undefined &&
  (spec.runMode ?? 'Planned') === 'Planned';

/** Until the whole stage has succeeded, only the old site is known to have all data. */
export const hasMovedData = (run: DRPlanExecution | undefined): boolean =>
  run?.status?.stageStatuses?.find(({ name }) => name === 'data')?.phase === 'Succeeded';

/** The newest data is at the active site or at a restarted one, so the workflows of a move to it may replace that (O13.7). */
export function listOverwriteRisks(application: DRApplication, plan: DRPlan, to: string): Risk[] {
  const { spec, status } = application;
  const restarted = findRestartedSite(application);
  if (status === undefined || (status.activeSite !== to && restarted !== to)) return [];
  const instead =
    status.move?.unfinished === true
      ? `continue or revert execution "${status.move.execution}"`
      : 'start and stop the workloads by hand';
  const from = findOtherSite(application, to);
  const refusal =
    restarted !== undefined
      ? `${restarted} has run again since a move stopped it, and this move replaces the data of ${to} with that of ${from}; check which is newer`
      : `the data is at ${to} already, and this move would replace it with that of ${from}; to keep it, ${instead}`;
  return (spec.data ?? [])
    .filter(({ workflowRef }) => workflowRef !== undefined)
    .map(({ name }) => ({
      entry: formatDataRisk(plan.metadata.name, name),
      refusal,
    }));
}

const timeOf = (time: string | undefined): number => Date.parse(time ?? '') || 0;

/** The runs that status does not show to their end yet, oldest first. */
export function listNewMoves(application: DRApplication, plans: readonly DRPlan[]): MoveRecord[] {
  const { move } = application.status ?? {};
  const isNew = ({ name, startTime, completionTime }: ExecutionRecord): boolean => {
    // At first, the clusters show where the application runs, and the earlier runs of an adopted plan do not count.
    if (move === undefined)
      return (
        completionTime === undefined ||
        timeOf(completionTime) >= timeOf(application.metadata.creationTimestamp)
      );
    const later = timeOf(startTime) - timeOf(move.startTime);
    return later > 0 || (later === 0 && name === move.execution && move.running === true);
  };
  return plans
    .flatMap(({ metadata, status }) => {
      const to = findDestination(application, metadata.name);
      const followsAttempt = plans.some(
        (other) =>
          other.metadata !== metadata && listOpenAttempts(other.status?.unrevertedAttempts).length > 0,
      );
      return to === undefined
        ? []
        : (status?.executionHistory ?? []).filter(isNew).map((record) => ({ ...record, to, followsAttempt }));
    })
    .sort((a, b) => timeOf(a.startTime) - timeOf(b.startTime));
}

/** From the start of a run to the next survey, it is unknown what runs at the sites. No run makes a silent one answer. */
export const forgetSurvey = (status: DRApplicationStatus): DRApplicationStatus => ({
  ...status,
  surveyedAt: undefined,
  held: undefined,
  sites: status.sites?.map((site) =>
    site.state === 'Silent' ? site : { name: site.name, state: 'Unknown', server: site.server },
  ),
});

/** @param run the whole execution, unless it has been deleted */
export function recordMove(
  application: DRApplication,
  record: MoveRecord,
  run: DRPlanExecution | undefined,
): DRApplicationStatus {
  const { status = {} } = application;
  const { inventory, held } = status;
  const isPlanned = run?.spec.operationType === 'Execute' && (run.spec.runMode ?? 'Planned') === 'Planned';
  const { phase } = run?.status ?? (run === undefined ? record : {});
  const running = !isTerminalExecution(phase);
  // The end of a run that this one preempts is never recorded.
  const wasUnfinished =
    status.move?.unfinished === true ||
    (status.move?.running === true && status.move.execution !== record.name);
  const { activeSite = status.activeSite, unfinished = wasUnfinished } = judgeRun(
    application,
    record,
    run,
    phase,
  );
  // Start leaves out the losses that a Planned run has read. If it changes nothing, an Emergency run may still need them.
  const acceptsLosses = isPlanned && !running && (phase === 'Succeeded' || unfinished);
  return {
    ...forgetSurvey(status),
    held: isPlanned && !acceptsLosses ? held : undefined,
    ...(acceptsLosses &&
      inventory &&
      held && { inventory: { ...inventory, ...applyLosses(inventory, held) } }),
    activeSite,
    data: status.data?.site === activeSite ? undefined : status.data,
    move: {
      execution: record.name,
      startTime: record.startTime,
      running: running || undefined,
      unfinished: unfinished || undefined,
      ...((running || unfinished) && findStop(application, record, run)),
    },
  };
}

/** A run that has not stopped the old site itself leaves what is known of an earlier stop. */
function findStop(
  application: DRApplication,
  { to, operationType }: MoveRecord,
  run: DRPlanExecution | undefined,
): Pick<NonNullable<DRApplicationStatus['move']>, 'stopped' | 'restarted'> {
  const stops = flatMapActions(run?.status?.stageStatuses ?? [], ({ phase, carriedOver }, _, { name }) =>
    name === 'stop' && phase === 'Succeeded' && carriedOver === undefined ? name : [],
  );
  const { stopped, restarted } = application.status?.move ?? {};
  if (operationType === 'Revert') return {};
  const from = findOtherSite(application, to);
  // The site may be stopped again before a survey sees it run.
  if (hasFoundRestart(run)) return { stopped: from, restarted: true };
  return stops.length > 0 ? { stopped: from } : { stopped, restarted };
}

const hasFoundRestart = (run: DRPlanExecution | undefined): boolean =>
  flatMapActions(run?.status?.stageStatuses ?? [], ({ type, phase, reason }, _, { name }) =>
    ['recheck', 'rejoin'].includes(name) && type === 'Workloads' && phase === 'Failed' ? reason : [],
  ).includes('StillRunning');

/** Data that needs a rejoin has changed its direction, so the same move cannot copy it again. */
export function canMoveAgain({ spec }: DRApplication, { status }: DRPlanExecution): boolean {
  const workflows = status?.stageStatuses?.find(({ name }) => name === 'data')?.workflowExecutions;
  return groupEntries('data', spec).every(
    ([entry], index) => entry?.rejoinRef === undefined || workflows?.[index]?.phase !== 'Succeeded',
  );
}

/** For the continuation of an attempt (O13.7). A Planned one ends with a rejoin, which replaces the old site's data. */
export function listRestartRisks(
  application: DRApplication,
  plan: DRPlan,
  { earlier, isPlanned }: { earlier: DRPlanExecution; isPlanned: boolean },
): Risk[] {
  const { name, namespace } = application.metadata;
  const to = findDestination(application, plan.metadata.name) ?? '';
  const [from, canBeginAgain] = [findOtherSite(application, to), canMoveAgain(application, earlier)];
  const isOverwritten = isPlanned && !canBeginAgain && findRestartedSite(application) === from;
  if (!isOverwritten && !isOvertaken(application, to, earlier)) return [];
  const fix = canBeginAgain
    ? `so begin again: drover failover ${name} --to ${to} -n ${namespace}`
    : `and data has moved to ${to} already, so what it has written since will be lost; save that, and stop its workloads again`;
  const refusal = `${from} has run again since "${earlier.metadata.name}" stopped it, ${fix}`;
  return [{ entry: formatRestartRisk(plan.metadata.name), refusal }];
}

/** A field that is absent stays as it was. */
function judgeRun(
  application: DRApplication,
  { to, operationType, followsAttempt = false }: MoveRecord,
  run: DRPlanExecution | undefined,
  phase: string | undefined,
): { activeSite?: string | undefined; unfinished?: boolean | undefined } {
  // A catch-up only stops the site that a finished move has left.
  if (isCatchUp(run?.status)) return {};
  const isRevert = operationType === 'Revert';
  if (phase === 'Succeeded') {
    if (isRevert && run !== undefined && isSkipAllRevert(run.spec)) return { unfinished: false };
    return {
      activeSite: isRevert ? findOtherSite(application, to) : to,
      unfinished: isRevert && followsAttempt,
    };
  }
  const stages = flatMapActions(run?.status?.stageStatuses ?? [], (action, _, { name }) =>
    hasMoveEffect(action) ? name : [],
  );
  const hasArrived = stages.includes('start') || (stages.includes('data') && hasMovedData(run));
  return {
    activeSite: !isRevert && hasArrived ? to : undefined,
    unfinished: (isTerminalExecution(phase) && (run === undefined || stages.length > 0)) || undefined,
  };
}
