/**
 * Which bridges serve the cluster now, by a Lease of each. It decides nothing: all of them may do everything. But what all
 * would begin at once, one begins, and the others look on for a moment: their attempts would be writes that conflict.
 */
import { createHash, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import type { Log } from './log.js';

/** Bridges of one cluster. */
export interface Peers {
  /** Whether this bridge is the one that begins with an object; the others wait a moment for it. */
  isFirst(uid: string): boolean;
  /** How many there are, this one included. */
  count(): number;
  /** Says that this bridge is there, until the signal aborts; then that it is gone. Never rejects. */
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
/** Time between two signs of life, in milliseconds. */
const RENEW_MS = 5000;
/** A bridge that has given none for so long does not count. */
const GONE_MS = 15_000;
/** Leases that nobody has renewed for so long are removed: their bridges have died. */
const REMOVE_MS = 600_000;

/** What peers are told by. */
export interface PeersOptions {
  kube: Pick<KubeClient, 'create' | 'delete' | 'list' | 'patch'>;
  /** That of the installation. */
  namespace: () => Promise<string>;
  log: Log;
  renewMs?: number;
  goneMs?: number;
  now?: () => number;
}

/** Looks for the other bridges of the cluster. Without the right to, or before the first look, it is alone. */
export function createPeers(options: PeersOptions): Peers {
  const { kube, log, renewMs = RENEW_MS, goneMs = GONE_MS, now = Date.now } = options;
  const self = `drover-bridge-${randomUUID().slice(0, 8)}`;
  /** When each was seen to be renewed, by this machine's clock: those of others may be wrong. */
  const seen = new Map<string, { renewTime: string; at: number }>();
  let others: string[] = [];

  async function renew(namespace: string, isThere: boolean): Promise<void> {
    const spec = {
      holderIdentity: self,
      leaseDurationSeconds: Math.ceil(goneMs / 1000),
      renewTime: new Date(now()).toISOString().replace('Z', '000Z'),
    };
    if (isThere) await kube.patch({ ...TYPE, namespace, name: self }, { spec }, { kind: 'merge' });
    else
      await kube.create({
        ...TYPE,
        metadata: { namespace, name: self, labels: LABELS },
        spec,
      });
  }

  async function look(namespace: string): Promise<void> {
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
    const dead = [...seen].filter(([, { at }]) => now() - at > REMOVE_MS);
    await Promise.all(dead.map(([name]) => kube.delete({ ...TYPE, namespace, name })));
  }

  return {
    isFirst: (uid) => {
      const own = weightOf(self, uid);
      return others.every((other) => weightOf(other, uid) < own);
    },
    count: () => others.length + 1,
    async run(signal) {
      let isThere = false;
      let hasWarned = false;
      while (!signal.aborted) {
        try {
          const namespace = await options.namespace();
          await renew(namespace, isThere);
          isThere = true;
          await look(namespace);
          hasWarned = false;
        } catch (error) {
          // Somebody has removed it, or it could not be made: it is made anew.
          isThere = false;
          others = [];
          if (!hasWarned)
            log.warn({ err: error }, 'cannot tell which other bridges there are: it acts as if alone');
          hasWarned = true;
        }
        await sleep(renewMs, undefined, { signal }).catch(() => undefined);
      }
      await options
        .namespace()
        .then((namespace) => kube.delete({ ...TYPE, namespace, name: self }))
        .catch(() => undefined);
    },
  };
}

/** Rendezvous hashing: each object has an order of its own of the bridges, which changes little when one comes or goes. */
const weightOf = (bridge: string, uid: string): string =>
  createHash('sha256').update(`${bridge}\0${uid}`).digest('hex');
