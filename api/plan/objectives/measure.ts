/** Measures a run against its recovery time objective, from its status alone (O6.1 to O6.4). */
import { formatDuration, parseDuration } from '../../core/duration.js';
import { isTerminalExecution } from '../../core/phase.js';
import { findCriticalPath } from '../critical-path.js';
import type { PathSegment } from '../critical-path.js';
import { isCatchUp } from '../runs/owed-steps.js';
import { MAX_CRITICAL_SEGMENTS } from '../schema/objectives.js';
import type { ObjectivesStatus } from '../schema/objectives.js';
import type { DRPlanExecutionStatus, StageStatus } from '../types.js';
import { formatMeasured, isWithinTarget } from './measured.js';
import { sumWaitingForPeople } from './waiting-for-people.js';
import { findRecovery } from './recovery.js';

type RtoStatus = NonNullable<ObjectivesStatus['rto']>;

/** The share of the target from which a run is `AtRisk`. */
const AT_RISK_SHARE = 0.8;

/**
 * Brings `status.objectives` up to date. Once the clock has stopped, only a rollback or a read-back changes it.
 *
 * @param created the execution's creation time
 * @param now Unix milliseconds
 */
export function measureObjectives(
  status: DRPlanExecutionStatus,
  created: string | undefined,
  now: number,
): ObjectivesStatus | undefined {
  const { objectives, stageStatuses: stages = [] } = status;
  // A catch-up keeps the measurement of the run that recovered.
  if (objectives?.rto === undefined || isCatchUp(status)) return objectives;
  const recovery = findRecovery(status, objectives.rto.recoveredAfter);
  const { measured: known, recoveredAt: _, waitingForPeople: __, ...unmeasured } = objectives.rto;
  if (known !== undefined && recovery.kind !== 'rolledBack' && recovery.kind !== 'undone') return objectives;
  // A drill's preflight is not part of a real recovery.
  const start =
    status.drillCoverage === undefined
      ? Date.parse(status.continues?.startTime ?? created ?? '')
      : findFirstStart(stages);
  const rto = { ...unmeasured, ...(Number.isFinite(start) && startClock(objectives.rto, start)) };
  if (recovery.kind !== 'recovered' || !Number.isFinite(start)) {
    const state = recovery.kind === 'nothingRan' ? 'NotMeasured' : findUnrecoveredState(status, rto, now);
    return { ...(objectives.rpo && { rpo: objectives.rpo }), rto: { ...rto, state } };
  }
  const window = { start, end: Math.max(start, recovery.at) };
  const measured = formatMeasured(window.end - start);
  return {
    ...objectives,
    rto: {
      ...rto,
      recoveredAt: toTime(window.end),
      measured,
      waitingForPeople: formatDuration(sumWaitingForPeople(status, window)),
      state: isWithinTarget(measured, rto.target) ? 'Met' : 'Missed',
    },
    criticalPath: keepLongestSegments(findCriticalPath(stages, window)),
  };
}

/** Infinity if no stage has started. */
const findFirstStart = (stages: readonly StageStatus[]): number =>
  Math.min(...stages.map(({ startTime }) => (startTime === undefined ? Infinity : Date.parse(startTime))));

/** The last time that RFC 3339 can express. */
const MAX_TIME_MS = Date.UTC(9999, 11, 31);

const toTime = (ms: number): string => new Date(Math.min(ms, MAX_TIME_MS)).toISOString();

const startClock = ({ target }: RtoStatus, start: number): Pick<RtoStatus, 'startTime' | 'deadline'> => ({
  startTime: toTime(start),
  deadline: toTime(start + (parseDuration(target) ?? 0)),
});

/** The times at which a run that has not recovered becomes `AtRisk` and `Missed`. NaN until its clock starts. */
export function findRtoThresholds({ startTime = '', deadline = '' }: RtoStatus): {
  atRisk: number;
  missed: number;
} {
  const [start, end] = [Date.parse(startTime), Date.parse(deadline)];
  return { atRisk: start + (end - start) * AT_RISK_SHARE, missed: end + 1 };
}

function findUnrecoveredState(
  { phase, approval, startTime }: DRPlanExecutionStatus,
  rto: RtoStatus,
  now: number,
): string {
  if (!isTerminalExecution(phase)) return findRunningState(rto, now);
  // A proposal that is rejected or withdrawn in time has missed nothing.
  return approval !== undefined && startTime === undefined && rto.state !== 'Missed'
    ? 'NotMeasured'
    : 'Missed';
}

/** The state never goes back, even if the clocks of two replicas differ. */
function findRunningState(rto: RtoStatus, now: number): string {
  const { atRisk, missed } = findRtoThresholds(rto);
  if (now >= missed || rto.state === 'Missed') return 'Missed';
  return now >= atRisk || rto.state === 'AtRisk' ? 'AtRisk' : 'OnTrack';
}

const keepLongestSegments = (path: readonly PathSegment[]): ObjectivesStatus['criticalPath'] =>
  path
    .toSorted((a, b) => b.end - b.start - (a.end - a.start))
    .slice(0, MAX_CRITICAL_SEGMENTS)
    .sort((a, b) => a.start - b.start)
    .map(({ start, end, ...action }) => ({
      ...action,
      startTime: toTime(start),
      duration: formatDuration(end - start),
    }));
