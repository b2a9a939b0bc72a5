/**
 * Tracks the bridge replicas through one Lease each. Any replica may do any work.
 * When all would start the same run, one goes first and the others wait briefly, which avoids conflicting writes.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { packageVersion } from '../../runtime/package-version.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import type { Log } from './log.js';

/** The bridge replicas of one cluster. */
export interface Peers {
  /** Whether this replica handles the object first. The others wait briefly for it. */
  isFirst(uid: string): boolean;
  /** The number of replicas, including this one. */
  count(): number;
  /**
   * Whether a bridge of release 0.4.0 or earlier is running. It takes a Terraform run or an epoch on another task queue
   * for a forgery, so it has to start them until it is replaced.
   */
  hasSharedQueuePeer(): boolean;
  /** Renews this replica's Lease until the signal aborts, and then deletes it. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

type Lease = KubeObject & {
  spec?: { holderIdentity?: string; leaseDurationSeconds?: number; renewTime?: string };
};

const TYPE = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' };
const LABELS = { 'app.kubernetes.io/name': 'drover', 'app.kubernetes.io/component': 'bridge' };
const SELECTOR = Object.entries(LABELS)
  .map(([key, value]) => `${key}=${value}`)
  .join(',');
/** The Leases of releases up to 0.4.0 do not have it. */
const VERSION_LABEL = 'app.kubernetes.io/version';
/** How often a start that is left to an older bridge is checked. */
export const OLDER_PEER_POLL_MS = 1000;
const RENEW_MS = 5000;
/** A replica that has not renewed its Lease for this long is not counted. */
const GONE_MS = 15_000;
/** A Lease that has not been renewed for this long belongs to a dead replica and is deleted. */
const REMOVE_MS = 600_000;

export interface PeersOptions {
  kube: Pick<KubeClient, 'create' | 'delete' | 'list' | 'patch'>;
  /** The installation's namespace. */
  namespace: () => Promise<string>;
  log: Log;
  renewMs?: number;
  goneMs?: number;
  now?: () => number;
}

/** Before the first poll, or without permission to use Leases, a replica assumes that it is the only one. */
export function createPeers(options: PeersOptions): Peers {
  const { kube, log, renewMs = RENEW_MS, goneMs = GONE_MS, now = Date.now } = options;
  const self = `drover-bridge-${randomUUID().slice(0, 8)}`;
  /** When each renewal was observed, by the local clock, because the other replicas' clocks may be wrong. */
  const seen = new Map<string, { renewTime: string; at: number }>();
  let others: string[] = [];
  let unversioned: string[] = [];

  async function renew(namespace: string, hasLease: boolean): Promise<void> {
    const spec = {
      holderIdentity: self,
      leaseDurationSeconds: Math.ceil(goneMs / 1000),
      renewTime: new Date(now()).toISOString().replace('Z', '000Z'),
    };
    if (hasLease) await kube.patch({ ...TYPE, namespace, name: self }, { spec }, { kind: 'merge' });
    else
      await kube.create({
        ...TYPE,
        metadata: { namespace, name: self, labels: { ...LABELS, [VERSION_LABEL]: packageVersion() } },
        spec,
      });
  }

  async function pollLeases(namespace: string): Promise<void> {
    const { items } = await kube.list<Lease>({ ...TYPE }, { namespace, labelSelector: SELECTOR });
    const names = new Set<string>();
    for (const { metadata, spec } of items) {
      const { name } = metadata;
      names.add(name);
      const renewTime = spec?.renewTime ?? '';
      if (seen.get(name)?.renewTime !== renewTime) seen.set(name, { renewTime, at: now() });
    }
    for (const name of seen.keys()) if (!names.has(name)) seen.delete(name);
    others = [...seen].flatMap(([name, { at }]) => (name !== self && now() - at < goneMs ? [name] : []));
    unversioned = items.flatMap(({ metadata: { name, labels } }) =>
      labels?.[VERSION_LABEL] === undefined ? name : [],
    );
    const dead = [...seen].filter(([, { at }]) => now() - at > REMOVE_MS);
    await Promise.all(dead.map(([name]) => kube.delete({ ...TYPE, namespace, name })));
  }

  return {
    isFirst: (uid) => {
      const own = weightOf(self, uid);
      return others.every((other) => weightOf(other, uid) < own);
    },
    count: () => others.length + 1,
    hasSharedQueuePeer: () => others.some((name) => unversioned.includes(name)),
    async run(signal) {
      let hasLease = false;
      let hasWarned = false;
      while (!signal.aborted) {
        try {
          const namespace = await options.namespace();
          await renew(namespace, hasLease);
          hasLease = true;
          await pollLeases(namespace);
          hasWarned = false;
        } catch (error) {
          // The Lease may have been deleted or never created, so create it next time.
          hasLease = false;
          others = [];
          if (!hasWarned)
            log.warn({ err: error }, 'cannot discover the other bridge replicas; acting as the only one');
          hasWarned = true;
        }
        await sleepUnlessAborted(renewMs, signal);
      }
      await options
        .namespace()
        .then((namespace) => kube.delete({ ...TYPE, namespace, name: self }))
        .catch(() => undefined);
    },
  };
}

/**
 * Rendezvous hashing: each object ranks the replicas differently, and the ranking changes little when one joins or
 * leaves.
 */
const weightOf = (bridge: string, uid: string): string =>
  createHash('sha256').update(`${bridge}\0${uid}`).digest('hex');
