/** Finds evidence that Clusternet cannot deploy a Subscription. One that is still rolling out gives none (S14.11). */
import { setTimeout as sleep } from 'node:timers/promises';
import { isObject, textOf } from '../../../api/core/json.js';
import type { KubeClient } from '../../../kube/client.js';
import { describeKey, type KubeObject } from '../../../kube/object.js';
import { APPS, SUBSCRIPTION_UID } from '../actions/clusternet/clusternet.js';
import { findManifest } from '../actions/clusternet/override-sources.js';
import { deploysFeed, feedsOf } from '../actions/clusternet/subscription-ready.js';
import type { ActionCluster } from './targets.js';

/** A Description shows its last failure until Clusternet has seen the write, and a release may be creating the feed. */
const RECHECK_MS = 1500;

export const isSubscription = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion === APPS && kind === 'Subscription';

/**
 * @param signal ends all reads
 * @throws NotReadable, KubeError
 */
export async function findUndeployedCause(
  cluster: ActionCluster,
  subscription: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const read = (): Promise<string | undefined> =>
    cluster.read((kube, bounded) => readCause(kube, subscription, bounded));
  const cause = await read();
  if (cause === undefined) return undefined;
  return sleep(RECHECK_MS, undefined, { signal })
    .then(read)
    .catch(() => cause);
}

async function readCause(
  kube: KubeClient,
  { metadata, spec }: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { items } = await kube.list(
    { apiVersion: APPS, kind: 'Description' },
    { labelSelector: `${SUBSCRIPTION_UID}=${metadata.uid ?? ''}`, signal },
  );
  const descriptions = items.filter((one) => one.metadata.deletionTimestamp === undefined);
  for (const feed of feedsOf(isObject(spec) ? spec : {})) {
    if (descriptions.some((one) => deploysFeed(one, feed))) continue;
    const found = await (feed.kind === 'HelmChart'
      ? kube.get(feed, { signal })
      : findManifest(kube, { ...feed }, signal));
    if (found === undefined) return `its feed ${describeKey(feed)} does not exist`;
  }
  // One failure among several clusters may be that of the site that is down.
  const failed = descriptions.filter(({ status }) => isObject(status) && status.phase === 'Failure');
  const clusters = new Set(failed.map((one) => one.metadata.namespace));
  const status = failed[0]?.status;
  return isObject(status) && descriptions.every((one) => clusters.has(one.metadata.namespace))
    ? `it has failed in every cluster: ${textOf(status.reason) || 'Clusternet reported no reason'}`
    : undefined;
}
