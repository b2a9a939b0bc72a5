/** Describes the targets that a run waits for, and the actions that a preemption has abandoned. */
import type { ViewProblem, ViewTable } from '../../core/view/model.js';
import { toPlainTables, joinParts } from '../../core/view/parts.js';
import { isAlive } from '../outage.js';
import type { OutageForecast } from '../schema/outage.js';
import { flatMapActions } from '../status-actions.js';
import type { DRPlanExecutionStatus, Preemption, Unreachable } from '../types.js';
import { listPlacedActions } from '../undo/placed-actions.js';

/** A held run asks no target, so what its status says of them dates from before the site went off. */
export const isHeldAfterOutage = (status: DRPlanExecutionStatus | undefined): boolean =>
  status?.conditions?.some(({ reason }) => reason === 'SiteWasOff') === true;

/** Users know a cluster by the name that they gave its Secret, and not by its address. */
export const nameTarget = ({ name, secret = name }: Unreachable): string => secret;

export function listOutageProblems(status: DRPlanExecutionStatus): ViewProblem[] {
  const { preempted, preemptedBy, stageStatuses = [] } = status;
  const unreachable = isHeldAfterOutage(status) ? [] : (status.unreachable ?? []);
  const waiting = unreachable.length === 0 ? [] : listPlacedActions(stageStatuses);
  const silent = unreachable.map((target): ViewProblem => ({
    subject: `The ${target.kind.toLowerCase()} ${nameTarget(target)} ${isAlive(target) ? 'is alive, but refuses access' : 'does not answer'}`,
    step: waiting.find(({ status: own }) => own.phase === 'Running' && own.unreachable?.name === target.name)
      ?.position,
    tone: 'warning',
    reason: 'Unreachable',
    message: joinParts(': ', target.secret && target.name, target.cause),
    since: target.since,
  }));
  const abandoned = [preempted, preemptedBy].flatMap((record) => describeAbandoned(record) ?? []);
  return [
    ...silent,
    ...abandoned.map((actions): ViewProblem => ({
      subject: 'Abandoned actions may still take effect',
      tone: 'warning',
      reason: 'Preempted',
      message: `${actions}; to settle them, revert both runs, newest first`,
    })),
  ];
}

const MAX_NAMED = 20;

export function describeAbandoned(record: Preemption | undefined): string | undefined {
  const { abandoned = [], incomplete = false } = record ?? {};
  const names = abandoned
    .slice(0, MAX_NAMED)
    .map(
      ({ execution, at, action, undo }) =>
        `${undo === true ? 'the undo of ' : ''}"${action}" (${at} of ${execution})`,
    );
  const hasMore = incomplete || abandoned.length > MAX_NAMED;
  return [...names, ...(hasMore ? ["more in the preempted run's status"] : [])].join(', ') || undefined;
}

/** Names the actions whose writes may have arrived, and have not been undone. */
export function describeUnknownEffects({
  stageStatuses = [],
  undone = [],
}: DRPlanExecutionStatus): string | undefined {
  const names = flatMapActions(stageStatuses, ({ name, effect }, at) =>
    effect === 'Unknown' && !undone.includes(at) ? `"${name}" (${at})` : [],
  );
  const more = names.length > MAX_NAMED ? [`${names.length - MAX_NAMED} more`] : [];
  return [...names.slice(0, MAX_NAMED), ...more].join(', ') || undefined;
}

/** The steps that an assumed outage affects, and the verdict. */
export const toForecastTables = (forecast: OutageForecast | undefined): ViewTable[] =>
  toPlainTables(
    'Assumed outage',
    ['At', 'Action', 'Result', 'Up to', 'Cause'],
    (forecast?.steps ?? []).map(({ at, action, result, time = '-', message }) => [
      at,
      action,
      result,
      time,
      message,
    ]),
    forecast &&
      joinParts(
        '; ',
        forecast.omitted !== undefined && `and ${forecast.omitted} more`,
        `${forecast.verdict}: ${forecast.message}`,
      ),
  );
