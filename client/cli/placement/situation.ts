/** What `describe` shows first: where the application is, what is awaited and what is at risk (P10.7). */
import { describeUnavailable, findRamenCondition, primaryClusterOf } from '../../../api/placement/control.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import { describeSituation } from '../../../api/placement/situation.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { findPlanPosition } from '../../../api/placement/view/steps.js';
import { timeWithAge } from '../core/render/fields.js';
import { oneLine } from '../core/render/text.js';
import { age } from '../core/render/time.js';

const WAIT = /(The [a-z ]+|Drover) is waiting until (.*?) \(step \S+, since (\S+)\); last seen: /;

/** Returns the primary cluster if status reports that it does not respond, with the time of that report if it has one. */
export function findPrimaryOutage(
  control: DRPlacementControl,
): { cluster: string; since?: string } | undefined {
  const cluster = primaryClusterOf(control);
  if (cluster === undefined) return undefined;
  const protection = findRamenCondition(control, 'Protected');
  if (protection?.message === describeUnavailable(cluster))
    return { cluster, since: protection.lastTransitionTime };
  // During a deletion, only the explanation of the wait reports the outage.
  const { where } = describeSituation({ primary: cluster, unresponsive: [cluster] });
  return findRamenCondition(control, 'Progressing')?.message?.includes(where) === true
    ? { cluster }
    : undefined;
}

export function listSituationFields(
  control: DRPlacementControl,
  { now, isMetro }: { now: number; isMetro: boolean },
): [string, string][] {
  const { deletionTimestamp } = control.metadata;
  const primary = primaryClusterOf(control);
  const progressing = findRamenCondition(control, 'Progressing');
  const outage = findPrimaryOutage(control);
  const running = findPlanPosition(control);
  const plan = recordedPlanOf(control);
  // Status names no step while Drover is paused, or while the bridge reports a problem of its own.
  const isUncertain =
    progressing?.reason === 'Paused' ||
    (plan !== undefined && plan.done === undefined && running === undefined);
  const unresponsive = outage === undefined ? [] : [outage.cluster];
  const { where, risk } = describeSituation({ running, primary, unresponsive, isMetro });
  const [, subject, awaited, since] = WAIT.exec(progressing?.message ?? '') ?? [];
  const when = (time: string | undefined): string => timeWithAge(time, age(time, now)) ?? '';
  const fields: [string, string | undefined][] = [
    ['Deletion', deletionTimestamp && `It is being deleted, as requested at ${when(deletionTimestamp)}`],
    [
      'Now',
      isUncertain ? `Unverified. The application was last placed on ${primary ?? 'no cluster'}` : where,
    ],
    ['Down since', outage?.since && when(outage.since)],
    ['Waiting', awaited && `${subject} is waiting until ${awaited}, since ${when(since)}`],
    ['At risk', risk ?? describeIdleRisk(control, outage !== undefined && !isMetro)],
  ];
  return fields.flatMap(([label, text]) => (text === undefined ? [] : [[label, oneLine(text)]]));
}

function describeIdleRisk({ status }: DRPlacementControl, mayLoseWrites: boolean): string | undefined {
  if (status?.phase === 'Deleting')
    return 'It can no longer fail over, because its replicas are deleted first';
  if (!mayLoseWrites) return undefined;
  return `A failover loses the writes after ${status?.lastGroupSyncTime ?? 'the last sync'}`;
}
