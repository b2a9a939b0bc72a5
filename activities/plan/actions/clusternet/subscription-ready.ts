/**
 * Determines whether every cluster of a Subscription runs its current spec. A Description has no observed generation
 * and stays at Success while a change rolls out, so Success alone proves nothing. The scheduling, the Base and the
 * Description's content must all reflect the spec, and Success must still hold after the last change.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject, textOf } from '../../../../api/core/json.js';
import { watchObjectsUntil } from '../../objects/observe.js';
import type { KubeObject } from '../../../../kube/object.js';
import { APPS, bindingOf, CLUSTERS, isReachable, ORIGIN_UID, SUBSCRIPTION_UID } from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import type { Attempt } from '../../attempt/handler.js';

/** The objects that determine a Subscription's readiness. */
export interface SubscriptionState {
  subscription: KubeObject | undefined;
  bases: KubeObject[];
  descriptions: KubeObject[];
  clusters: ManagedCluster[];
}

/** The Subscription's state before the write. */
export interface SubscriptionBeforeWrite {
  generation: number | undefined;
  specHash: unknown;
}

export type SubscriptionReadiness =
  /** `stale` lists Descriptions, as `namespace/name`, that no longer track the Subscription. */
  | { kind: 'ready'; bindings: string[]; stale: string[] }
  | { kind: 'waiting'; for: string; failure?: string }
  | { kind: 'gone' };

export type SubscriptionWaitResult =
  | Extract<SubscriptionReadiness, { kind: 'ready' }>
  /** The Subscription was deleted or recreated. */
  | { kind: 'gone' }
  /** The wait timed out. */
  | { kind: 'waiting'; for: string; failure?: string };

/** How long Clusternet may take to update an existing Description after a change, unless the update fails. */
const QUIET_MS = 2000;
const RECHECK_MS = 500;

/**
 * Watches the Subscription with this UID until it is ready. Calls `progress` with what it is waiting for.
 *
 * @param before the state before the write; undefined for a new Subscription, where nothing can be stale
 */
export async function waitForSubscriptionApplied(
  attempt: Attempt,
  subscription: { name: string; namespace: string; uid: string },
  before: SubscriptionBeforeWrite | undefined,
  options: { timeoutMs: number; progress?: (waitingFor: string) => void },
): Promise<SubscriptionWaitResult> {
  const { name, namespace, uid } = subscription;
  const labelSelector = `${SUBSCRIPTION_UID}=${uid}`;
  let last: SubscriptionWaitResult = { kind: 'waiting', for: 'the first response from the API server' };
  let seen = '';
  let quietSince = Date.now();
  const found = await watchObjectsUntil(
    attempt.kube,
    {
      subscription: { apiVersion: APPS, kind: 'Subscription', namespace, name },
      bases: { apiVersion: APPS, kind: 'Base', labelSelector },
      descriptions: { apiVersion: APPS, kind: 'Description', labelSelector },
      clusters: { apiVersion: CLUSTERS, kind: 'ManagedCluster' },
    },
    (state): SubscriptionWaitResult | undefined => {
      const found = evaluateSubscriptionReadiness(
        {
          subscription: state.subscription.find((one) => one.metadata.uid === uid),
          bases: state.bases,
          descriptions: state.descriptions,
          clusters: state.clusters,
        },
        before,
      );
      const versions = versionsOf([...state.subscription, ...state.bases, ...state.descriptions]);
      if (versions !== seen) {
        seen = versions;
        quietSince = Date.now();
      }
      if (found.kind !== 'waiting') {
        const isSame = before === undefined || state.subscription.some((one) => !isChangedSince(one, before));
        if (found.kind === 'gone' || isSame || Date.now() - quietSince >= QUIET_MS) return found;
        last = { kind: 'waiting', for: 'the last change to settle' };
        return undefined;
      }
      last = found;
      options.progress?.(found.for);
      return undefined;
    },
    { signal: attempt.signal, timeoutMs: options.timeoutMs, recheckMs: RECHECK_MS },
  );
  return found ?? last;
}

/** Evaluates one snapshot of the watched objects. */
export function evaluateSubscriptionReadiness(
  state: SubscriptionState,
  before: SubscriptionBeforeWrite | undefined,
): SubscriptionReadiness {
  const { subscription } = state;
  if (subscription === undefined) return { kind: 'gone' };
  if (subscription.metadata.deletionTimestamp !== undefined) return { kind: 'gone' };
  const spec = isObject(subscription.spec) ? subscription.spec : {};
  const status = isObject(subscription.status) ? subscription.status : {};

  const isChanged = before !== undefined && isChangedSince(subscription, before);
  if (isChanged && before.specHash !== undefined && status.specHash === before.specHash) {
    return { kind: 'waiting', for: 'Clusternet to schedule the new spec' };
  }
  const bindings = (Array.isArray(status.bindingClusters) ? status.bindingClusters : []).map(String);
  if (bindings.length === 0) return { kind: 'waiting', for: 'Clusternet to bind clusters' };

  const namespaces = new Set(bindings.map(namespaceOf));
  const left = state.bases.find((base) => !namespaces.has(base.metadata.namespace ?? ''));
  if (left !== undefined) {
    return { kind: 'waiting', for: `the removal from ${left.metadata.namespace ?? ''}` };
  }
  const waiting: string[] = [];
  const failures: string[] = [];
  const stale: string[] = [];
  for (const binding of bindings) {
    const result = evaluateBinding(binding, spec, state);
    if ('stale' in result) stale.push(...result.stale);
    else if ('failure' in result) failures.push(`${binding}: ${result.failure}`);
    else waiting.push(`${binding}: ${result.waiting}`);
  }
  const failure = failures.length === 0 ? undefined : failures.join('; ');
  if (failure === undefined && waiting.length === 0) return { kind: 'ready', bindings, stale };
  return {
    kind: 'waiting',
    for: [...failures, ...waiting].join('; '),
    ...(failure !== undefined && { failure }),
  };
}

function evaluateBinding(
  binding: string,
  spec: Record<string, unknown>,
  state: SubscriptionState,
): { waiting: string } | { failure: string } | { stale: string[] } {
  const namespace = namespaceOf(binding);
  const inCluster = (object: KubeObject): boolean =>
    object.metadata.namespace === namespace && object.metadata.deletionTimestamp === undefined;
  const feeds = feedsOf(spec);
  const bases = state.bases.filter(inCluster);
  if (bases.length === 0) return { waiting: 'no Base yet' };
  // A race between Clusternet's controllers often creates two Bases. Only one receives changes, so the others are
  // ignored.
  const isCurrent = (base: KubeObject): boolean =>
    isDeepStrictEqual(feedsOf(isObject(base.spec) ? base.spec : {}), feeds);
  if (!bases.some(isCurrent)) return { waiting: 'its Base does not have the current feeds yet' };
  const left = new Set(bases.filter((base) => !isCurrent(base)).map(({ metadata }) => metadata.uid));
  const isStale = ({ metadata }: KubeObject): boolean => {
    const origin = metadata.labels?.[ORIGIN_UID];
    return origin !== undefined && left.has(origin);
  };
  const all = state.descriptions.filter(inCluster);
  const descriptions = all.filter((description) => !isStale(description));
  if (descriptions.length === 0) return { waiting: 'no Description yet' };
  const missing = feeds.find((feed) => !descriptions.some((description) => deploysFeed(description, feed)));
  if (missing !== undefined) {
    return { waiting: `its Description does not contain ${missing.kind} ${missing.name} yet` };
  }
  for (const description of descriptions) {
    const status = isObject(description.status) ? description.status : {};
    if (status.phase === 'Success') continue;
    if (status.phase === 'Failure') {
      return { failure: `deployment failed: ${textOf(status.reason) || 'Clusternet reported no reason'}` };
    }
    const cluster = state.clusters.find((one) => bindingOf(one) === binding);
    const lost = cluster !== undefined && !isReachable(cluster) ? '; the cluster is not Ready' : '';
    return {
      waiting: `Description ${description.metadata.name} is ${textOf(status.phase) || 'new'}${lost}`,
    };
  }
  return { stale: all.filter(isStale).map(({ metadata }) => `${namespace}/${metadata.name}`) };
}

interface Feed {
  apiVersion: string;
  kind: string;
  namespace: string;
  name: string;
}

export function feedsOf(spec: Record<string, unknown>): Feed[] {
  const feeds = Array.isArray(spec.feeds) ? (spec.feeds as unknown[]) : [];
  return feeds
    .filter(isObject)
    .map((feed) => ({
      apiVersion: textOf(feed.apiVersion),
      kind: textOf(feed.kind),
      namespace: textOf(feed.namespace),
      name: textOf(feed.name),
    }))
    .sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
}

/** The raw objects that a Description deploys. Empty for Helm charts. */
export function listDeployedObjects(description: KubeObject): KubeObject[] {
  const spec = isObject(description.spec) ? description.spec : {};
  if (spec.deployer === 'Helm' || !Array.isArray(spec.raw)) return [];
  return (spec.raw as unknown[]).map(decode).filter(isKubeObject);
}

/** Whether a Description deploys a feed, either as a chart or as a raw object. */
export function deploysFeed(description: KubeObject, feed: Feed): boolean {
  const spec = isObject(description.spec) ? description.spec : {};
  const charts = Array.isArray(spec.charts) ? (spec.charts as unknown[]) : [];
  if (feed.kind === 'HelmChart') {
    return charts.some((chart) => isObject(chart) && chart.name === feed.name);
  }
  const raw = Array.isArray(spec.raw) ? (spec.raw as unknown[]) : [];
  return raw.some((item) => {
    const object = decode(item);
    return (
      isObject(object) &&
      object.kind === feed.kind &&
      isObject(object.metadata) &&
      object.metadata.name === feed.name
    );
  });
}

/** The real API stores base64; an object stored in plain form is accepted too. */
function decode(item: unknown): unknown {
  if (typeof item !== 'string') return item;
  try {
    return JSON.parse(Buffer.from(item, 'base64').toString('utf8')) as unknown;
  } catch {
    return undefined;
  }
}

const isKubeObject = (value: unknown): value is KubeObject =>
  isObject(value) &&
  typeof value.apiVersion === 'string' &&
  typeof value.kind === 'string' &&
  isObject(value.metadata) &&
  typeof value.metadata.name === 'string';

const isChangedSince = (subscription: KubeObject, before: SubscriptionBeforeWrite): boolean =>
  before.generation !== subscription.metadata.generation;

const namespaceOf = (binding: string): string => binding.split('/', 1)[0] ?? '';

const versionsOf = (objects: KubeObject[]): string =>
  objects
    .map(({ metadata }) => `${metadata.uid ?? ''}@${metadata.resourceVersion ?? ''}`)
    .sort()
    .join();
