/** Keeps `status.firingAlerts`, the alerts that a trigger knows to be firing (O8.3). These are pure functions. */
import { MAX_FIRING_ALERTS } from '../../../api/plan/schema/trigger.js';
import type { FiringAlert } from '../../../api/plan/schema/trigger.js';
import { alertGroupKey, describeLabels } from './alerts.js';
import type { AlertGroup, MatchingAlert, UsableAlert } from './alerts.js';

/** Labels are stored for this many alerts that wait. */
const MAX_DESCRIBED = 20;

/** A group that omits an alert of this age does so because it has ended or is silenced, not because it is late. */
const MAX_DELAY_MS = 120_000;

/** What one notification reports to a trigger. */
export interface Delivery {
  group: AlertGroup;
  matching: MatchingAlert[];
  /** The firing alerts whose labels yield valid parameters, oldest first. */
  usable: UsableAlert[];
  /** Unix milliseconds. */
  now: number;
}

export function mergeFiringAlerts(known: readonly FiringAlert[], delivery: Delivery): FiringAlert[] {
  const group = alertGroupKey(delivery.group);
  const hasEnded = createEndTest(delivery);
  const alerts = new Map(known.filter((alert) => !hasEnded(alert)).map((alert) => [alert.id, alert]));
  let described = [...alerts.values()].filter(({ labels }) => labels !== undefined).length;
  for (const alert of delivery.usable) {
    const { id, subject, startMs } = alert;
    const before = alerts.get(id);
    const isKnown = before !== undefined && Date.parse(before.since) >= startMs;
    const entry: FiringAlert = {
      ...(isKnown ? before : { id, since: new Date(startMs).toISOString() }),
      group,
      subject,
    };
    if ((entry.proposal ?? entry.labels) === undefined && (described += 1) <= MAX_DESCRIBED)
      entry.labels = describeLabels(alert);
    alerts.set(id, entry);
  }
  return [...alerts.values()].slice(-MAX_FIRING_ALERTS);
}

/** A notification lists its whole group, but one that arrives late says nothing about newer alerts. */
export function createEndTest({
  group,
  matching,
  now,
}: Delivery): (alert: Pick<FiringAlert, 'id' | 'group' | 'since'>) => boolean {
  if ((group.truncatedAlerts ?? 0) > 0 && group.status === 'firing') return () => false;
  const listed = new Map(matching.map((alert) => [alert.id, alert]));
  const [key, newestMs] = [alertGroupKey(group), matching.at(-1)?.startMs ?? Infinity];
  return (alert) => {
    const [own, sinceMs] = [listed.get(alert.id), Date.parse(alert.since)];
    return own === undefined
      ? alert.group === key &&
          (newestMs >= sinceMs || (group.status === 'firing' && now - sinceMs > MAX_DELAY_MS))
      : own.status === 'resolved' && own.startMs >= sinceMs;
  };
}

/** Records that a proposal covers the waiting alerts with these parameters. */
export const withProposal = (
  alerts: readonly FiringAlert[],
  subject: string | undefined,
  proposal: string,
): FiringAlert[] =>
  alerts.map((alert) => {
    const { labels: _, ...rest } = alert;
    return alert.subject === subject && alert.proposal === undefined ? { ...rest, proposal } : alert;
  });
