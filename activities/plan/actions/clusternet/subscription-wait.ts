/** Waits for a Subscription: first for Clusternet's status, then for the child clusters themselves. */
import { formatDuration } from '../../../../api/core/duration.js';
import { KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { checkChildClusters } from './child-check.js';
import { APPS, SUBSCRIPTION_UID } from './clusternet.js';
import type { Attempt } from '../../attempt/handler.js';
import { waitForSubscriptionApplied } from './subscription-ready.js';
import type { SubscriptionBeforeWrite } from './subscription-ready.js';

/** An attempt stops this long before its deadline, so that it can still report what it was waiting for. */
const MARGIN_MS = 1500;

/** The outcome of a wait. `message` is shown to the user. */
export type SubscriptionWaitOutcome =
  | { kind: 'ready'; message: string }
  | { kind: 'failed'; reason: 'Replaced'; message: string }
  | { kind: 'retry'; reason: 'NotReady' | 'DeploymentFailed'; message: string }
  | { kind: 'interrupted'; message: string };

/**
 * Waits until the Subscription with this UID is applied to all clusters, and its objects are ready in every cluster
 * that can be inspected. The message lists the clusters that could not be inspected.
 *
 * @param before the state before the write; undefined for a new Subscription
 */
export async function awaitSubscription(
  attempt: Attempt,
  subscription: { name: string; namespace: string; uid: string },
  before: SubscriptionBeforeWrite | undefined,
  options: { timeoutMs?: number; driftAfterMs: number },
): Promise<SubscriptionWaitOutcome> {
  const started = Date.now();
  const end = Math.min(attempt.deadline - MARGIN_MS, started + (options.timeoutMs ?? Infinity));
  const { name, namespace, uid } = subscription;
  const what = describeKey({ kind: 'Subscription', namespace, name });
  let waitingFor = 'Clusternet to bind clusters';
  const progress = (text: string): void => {
    waitingFor = text;
  };
  const timedOut = async (text: string, failure: string | undefined): Promise<SubscriptionWaitOutcome> => {
    const warnings = await collectWarnings(attempt, uid);
    const warningText = warnings.length === 0 ? '' : `; Clusternet reports: ${warnings.join('; ')}`;
    return {
      kind: 'retry',
      reason: failure === undefined ? 'NotReady' : 'DeploymentFailed',
      message: `${what} was written, but is not ready after ${formatDuration(Date.now() - started)}: ${failure ?? `waiting for ${text}`}${warningText}`,
    };
  };
  try {
    const waited = await waitForSubscriptionApplied(attempt, subscription, before, {
      timeoutMs: end - Date.now(),
      progress,
    });
    if (waited.kind === 'gone') {
      const message = `${what} was deleted by another client during the wait`;
      return { kind: 'failed', reason: 'Replaced', message };
    }
    if (waited.kind === 'waiting') return await timedOut(waited.for, waited.failure);
    const { bindings, stale } = waited;
    const checked = await checkChildClusters(
      attempt,
      { uid, bindings, stale },
      { timeoutMs: end - Date.now(), driftAfterMs: options.driftAfterMs },
      progress,
    );
    if (checked.kind === 'waiting') return await timedOut(checked.for, checked.failure);
    return { kind: 'ready', message: readyMessage(waited, checked) };
  } catch (error) {
    if (!attempt.signal.aborted) throw error;
    return { kind: 'interrupted', message: `waited for ${waitingFor}` };
  }
}

const MAX_WARNINGS = 3;

/**
 * The update conflict that Clusternet reports when two of its controllers write one object. It retries, so this is
 * harmless.
 */
const CONFLICT = /the object has been modified/;

interface WarningEvent {
  namespace: string;
  reason: string;
  message: string;
}

/**
 * Collects Clusternet's Warning Events for a Subscription's Bases and Descriptions. An override that cannot be applied,
 * a missing feed and missing credentials are reported nowhere else.
 */
async function collectWarnings(attempt: Attempt, uid: string): Promise<string[]> {
  const { kube, signal } = attempt;
  try {
    const lists = await Promise.all(
      ['Base', 'Description'].map((kind) =>
        kube.list({ apiVersion: APPS, kind }, { labelSelector: `${SUBSCRIPTION_UID}=${uid}`, signal }),
      ),
    );
    const objects = lists.flatMap(({ items }) => items);
    const found = await Promise.all(
      objects.slice(0, MAX_WARNINGS * 2).map(async ({ metadata }) => {
        const events = await listWarningEvents(attempt, metadata.namespace, `uid=${metadata.uid ?? ''}`);
        return events.slice(-1);
      }),
    );
    const texts = found.flat().map(async (warning) => {
      const { namespace, reason, message } = warning;
      const culprit = await findFailingOverride(attempt, warning);
      const text = `${namespace}: ${reason}: ${message}`.slice(0, 300);
      return culprit === undefined ? text : `${text} (also reported for Localization ${culprit})`;
    });
    return [...new Set(await Promise.all(texts))].slice(0, MAX_WARNINGS);
  } catch (error) {
    // Only a diagnostic aid: an account may be allowed to deploy without being allowed to read Events.
    if (error instanceof KubeError) return [];
    throw error;
  }
}

async function listWarningEvents(
  { kube, signal }: Attempt,
  namespace: string | undefined,
  involved: string,
): Promise<(WarningEvent & { name: string })[]> {
  const { items } = await kube.list<
    KubeObject & { reason?: string; message?: string; involvedObject?: { name?: string } }
  >(
    { apiVersion: 'v1', kind: 'Event' },
    {
      namespace: namespace ?? '',
      fieldSelector: `involvedObject.${involved},type=Warning`,
      limit: 50,
      signal,
    },
  );
  return items
    .map(({ reason = '', message = '', involvedObject }) => ({
      namespace: namespace ?? '',
      name: involvedObject?.name ?? '',
      reason,
      message,
    }))
    .filter(({ message }) => !CONFLICT.test(message));
}

/** Finds the Localization with the same warning. On a Base, Clusternet does not report which override failed. */
async function findFailingOverride(attempt: Attempt, warning: WarningEvent): Promise<string | undefined> {
  const events = await listWarningEvents(attempt, warning.namespace, 'kind=Localization');
  return events.findLast(({ message }) => message !== '' && warning.message.includes(message))?.name;
}

function readyMessage(
  { bindings, stale }: { bindings: readonly string[]; stale: readonly string[] },
  checked: { verified: string[]; unverified: { binding: string; why: string }[]; drift: string[] },
): string {
  const { verified, unverified, drift } = checked;
  const reasons = new Map<string, string[]>();
  for (const { binding, why } of unverified) reasons.set(why, [...(reasons.get(why) ?? []), binding]);
  return [
    `applied in ${bindings.join(', ')}`,
    ...(verified.length > 0 ? [`verified ready in ${verified.join(', ')}`] : []),
    ...[...reasons].map(([why, names]) => `not verified in ${names.join(', ')}: ${why}`),
    ...(stale.length > 0
      ? [
          `Clusternet created duplicate Bases for a cluster, so changes do not reach Description ${stale.join(', ')}: objects that remain only in it may be redeployed; use operation Replace to clear it`,
        ]
      : []),
    ...drift.slice(0, 5).map((text) => `drift, which Clusternet does not repair: ${text}`),
  ].join('; ');
}

export const subscriptionKey = (name: string, namespace: string): ObjectKey => ({
  apiVersion: APPS,
  kind: 'Subscription',
  namespace,
  name,
});
