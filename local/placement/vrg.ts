/** The VRG agent: what Ramen's operator does in a managed cluster (internal/controller/vrg_volrep.go, vrg_vrgobject.go). */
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

/** Makes the agent; `nudge` has it look at the VRGs that may have an image, or at all. */
export function createVrgAgent(at: Surroundings, usage: Usage): Agent & { nudge: (image?: string) => void } {
  const { own, knobs, log } = at;
  const looking: Looking = { at, usage, delays: new Delays() };
  /** What was written to the stores last, by VRG. */
  const archived = new Map<string, string>();
  const queue = createQueue({ name: 'vrg', log, handle: (key) => look(looking, archived, key) });
  const vrgs = createCache<Vrg>({ ...KINDS.vrg, kube: own, log, onKey: (key) => queue.add(key) });
  const nudge = (image?: string): void => {
    // The name of an image has the namespace of its claim in it.
    const mayHave = (namespace = ''): boolean => image?.includes(`${namespace}.`) !== false;
    for (const { metadata, spec } of vrgs.list())
      if ([metadata.namespace, ...(spec.protectedNamespaces ?? [])].some(mayHave))
        queue.add(`${metadata.namespace}/${metadata.name}`);
  };
  return {
    nudge,
    run: (signal) => {
      // What a knob holds up goes on when the knob is turned.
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
    // Replaced whatever the finalizers have become meanwhile, but never over a newer spec.
    const now = await own.get<Vrg>({ ...KINDS.vrg, ...partsOf(key) });
    if (now === undefined || now.metadata.generation !== generation) return 1;
    present = await own.replace<Vrg>({ ...now, status: withTime }, { subresource: 'status' });
  }
  if (isPrimary && vrg.spec.dryRun !== true && next.state === 'Primary') await archive(at, archived, present);
  return again;
}

/** A primary that is no test writes itself to its stores when it has changed. */
async function archive(at: Surroundings, archived: Map<string, string>, vrg: Vrg): Promise<void> {
  const { uid = '', generation } = vrg.metadata;
  const version = `${generation}/${canonical(vrg.status)}`;
  if (archived.get(uid) === version) return;
  if ((await archiveVrg(at, { ...vrg, ...KINDS.vrg })) === undefined) archived.set(uid, version);
}

/** A VRG is deleted: protection ends. Whoever says primary takes what is in the stores with it. */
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
