/**
 * The VRG agent, which simulates Ramen's operator on a managed cluster (internal/controller/vrg_volrep.go,
 * vrg_vrgobject.go).
 */
import { Delays, type Agent, type Surroundings } from './agent.js';
import { createCache, partsOf } from './cache.js';
import { canonical } from './canonical.js';
import { dropFinalizer, type Usage } from './claims.js';
import { KINDS, setCondition, type Condition, type Vrg, type VrgStatus } from './kinds.js';
import { archiveVrg, emptyStores, release, selectedBy } from './protect.js';
import { createQueue } from './queue.js';
import type { Looking } from './look.js';
import { lookAsPrimary } from './vrg-primary.js';
import { lookAsSecondary } from './vrg-secondary.js';

const FINALIZER = 'volumereplicationgroups.ramendr.openshift.io/vrg-protection';

/** Creates the agent. `enqueueVrgs` enqueues the VRGs that may own an image, or all VRGs if no image is given. */
export function createVrgAgent(at: Surroundings, usage: Usage): Agent & { nudge: (image?: string) => void } {
  const { own, knobs, log } = at;
  const looking: Looking = { at, usage, delays: new Delays() };
  /** The version that was last uploaded to the stores, by VRG. */
  const archived = new Map<string, string>();
  const queue = createQueue({ name: 'vrg', log, handle: (key) => look(looking, archived, key) });
  const vrgs = createCache<Vrg>({ ...KINDS.vrg, kube: own, log, onKey: (key) => queue.add(key) });
  const nudge = (image?: string): void => {
    // An image's name contains the namespace of its claim.
    const mayHave = (namespace = ''): boolean => image?.includes(`${namespace}.`) !== false;
    for (const { metadata, spec } of vrgs.list())
      if ([metadata.namespace, ...(spec.protectedNamespaces ?? [])].some(mayHave))
        queue.add(`${metadata.namespace}/${metadata.name}`);
  };
  return {
    nudge,
    run: (signal) => {
      // Resume work that a setting was blocking as soon as the settings change.
      signal.addEventListener('abort', knobs.onChange(nudge), { once: true });
      return Promise.all([vrgs.run(signal), queue.run(signal)]);
    },
  };
}

async function look(
  looking: Looking,
  archived: Map<string, string>,
  key: string,
): Promise<number | undefined> {
  const { at, delays } = looking;
  const { own, knobs } = at;
  const vrg = await own.get<Vrg>({ ...KINDS.vrg, ...partsOf(key) });
  if (vrg === undefined) return undefined;
  const { uid, generation = 0, deletionTimestamp, finalizers = [], resourceVersion } = vrg.metadata;
  const left = delays.left(
    `${uid}/${generation}/${deletionTimestamp ?? ''}`,
    deletionTimestamp === undefined ? knobs.now.vrgDelay : knobs.now.deleteDelay,
  );
  if (left > 0) return left;
  if (deletionTimestamp !== undefined) return finish(at, vrg);
  if (!finalizers.includes(FINALIZER)) {
    const metadata = { resourceVersion, finalizers: [...finalizers, FINALIZER] };
    await own.patch({ ...KINDS.vrg, ...partsOf(key) }, { metadata }, { kind: 'merge' });
  }
  const isPrimary = vrg.spec.replicationState === 'primary';
  const { conditions, status, again } = await (isPrimary ? lookAsPrimary : lookAsSecondary)(looking, vrg);
  const next: VrgStatus = {
    ...status,
    ...(knobs.now.stateIs !== '' && { state: knobs.now.stateIs }),
    observedGeneration: generation,
    kubeObjectProtection: {},
    conditions: conditions.reduce<Condition[]>(
      (all, condition) => setCondition(all, { ...condition, observedGeneration: generation }),
      vrg.status?.conditions ?? [],
    ),
  };
  const { lastUpdateTime: _, ...before } = vrg.status ?? {};
  let present = vrg;
  if (canonical(next) !== canonical(before)) {
    const withTime = { ...next, lastUpdateTime: new Date().toISOString().replace(/\.\d+Z/, 'Z') };
    // Reread the VRG, so that the update survives a change of finalizers but never overwrites the status of a newer
    // spec.
    const now = await own.get<Vrg>({ ...KINDS.vrg, ...partsOf(key) });
    if (now === undefined || now.metadata.generation !== generation) return 1;
    present = await own.replace<Vrg>({ ...now, status: withTime }, { subresource: 'status' });
  }
  if (isPrimary && vrg.spec.dryRun !== true && next.state === 'Primary') await archive(at, archived, present);
  return again;
}

/** Uploads a primary VRG to its stores if it has changed. Not called for a test failover. */
async function archive(at: Surroundings, archived: Map<string, string>, vrg: Vrg): Promise<void> {
  const { uid = '', generation } = vrg.metadata;
  const version = `${generation}/${canonical(vrg.status)}`;
  if (archived.get(uid) === version) return;
  if ((await archiveVrg(at, { ...vrg, ...KINDS.vrg })) === undefined) archived.set(uid, version);
}

/** Ends protection for a deleted VRG. A primary also deletes its data from the stores. */
async function finish(at: Surroundings, vrg: Vrg): Promise<undefined> {
  if (!(vrg.metadata.finalizers ?? []).includes(FINALIZER)) return undefined;
  if (vrg.spec.replicationState === 'primary') await emptyStores(at, vrg);
  for (const selected of await selectedBy(at, vrg)) {
    if (vrg.spec.replicationState === 'primary' && selected.image !== undefined)
      await at.storage.stopMirror(selected.image);
    await release(at, vrg, selected);
  }
  await dropFinalizer(at.own, vrg as never, FINALIZER, KINDS.vrg);
  return undefined;
}
