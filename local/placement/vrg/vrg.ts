/**
 * The VRG agent, which simulates Ramen's operator on a managed cluster (internal/controller/vrg_volrep.go,
 * vrg_vrgobject.go).
 */
import { matchesSimSelector } from '../../label-selector.js';
import { DelayTracker, type SimAgent, type SimAgentContext } from '../agent.js';
import { createSimCache, splitCacheKey } from '../cache.js';
import { toSortedJson } from '../canonical.js';
import { removeStorageFinalizer, type ClaimUsage } from '../claims.js';
import {
  SIM_KINDS,
  setSimCondition,
  type SimCondition,
  type SimClaim,
  type SimVrg,
  type SimVrgStatus,
} from '../kinds.js';
import { archiveVrg, deleteVrgFromStores, releaseClaim, listSelectedClaims } from './protect.js';
import { createSimWorkQueue } from '../queue.js';
import type { VrgReconcileContext } from './reconcile.js';
import { reconcilePrimaryVrg } from './primary.js';
import { reconcileSecondaryVrg } from './secondary.js';
import { OPERATOR_STOPPED_MS } from '../operator.js';
import { finalizeVolSync } from '../volsync/volsync.js';

const FINALIZER = 'volumereplicationgroups.ramendr.openshift.io/vrg-protection';
/** Ramen sets this condition once. It keeps its first generation until a hook runs, and no hooks are simulated. */
const NO_HOOK_HAS_RUN = {
  type: 'HooksReady',
  status: 'Unknown',
  reason: 'Initializing',
  message: 'No hook has run',
} as const;
const NO_AUTO_CLEANUP = {
  type: 'AutoCleanup',
  status: 'False',
  reason: 'Unused',
  message: 'Only virtual machines are cleaned up automatically',
} as const;
/** The operator's first update of a VRG writes these selectors if they are missing, which is a new generation. */
const EMPTY_SELECTORS = {
  replicationClassSelector: {},
  volumeSnapshotClassSelector: {},
  volumeGroupSnapshotClassSelector: {},
};

const selects = ({ metadata, spec }: SimVrg, claim: SimClaim): boolean =>
  [metadata.namespace, ...(spec.protectedNamespaces ?? [])].includes(claim.metadata.namespace) &&
  matchesSimSelector(spec.pvcSelector ?? {}, claim.metadata.labels);

/** Creates the agent. `enqueueVrgs` enqueues the VRGs that select a claim. */
export function createVrgAgent(
  context: SimAgentContext,
  usage: ClaimUsage,
): SimAgent & { enqueueVrgs: (claim: SimClaim) => void } {
  const { own, settings, log } = context;
  const deps: VrgReconcileContext = { context, usage, delays: new DelayTracker(), classes: new Map() };
  /** The version that was last uploaded to the stores, by VRG. */
  const archived = new Map<string, string>();
  const queue = createSimWorkQueue({ name: 'vrg', log, handle: (key) => reconcile(deps, archived, key) });
  const vrgs = createSimCache<SimVrg>({ ...SIM_KINDS.vrg, kube: own, log, onKey: (key) => queue.add(key) });
  const enqueue = (some: readonly SimVrg[]): void =>
    some.forEach(({ metadata }) => queue.add(`${metadata.namespace}/${metadata.name}`));
  return {
    enqueueVrgs: (claim) => enqueue(vrgs.list().filter((vrg) => selects(vrg, claim))),
    run: (signal) => {
      // Resume work that a setting was blocking as soon as the settings change.
      signal.addEventListener(
        'abort',
        settings.onChange(() => enqueue(vrgs.list())),
        { once: true },
      );
      return Promise.all([vrgs.run(signal), queue.run(signal)]);
    },
  };
}

async function reconcile(
  deps: VrgReconcileContext,
  archived: Map<string, string>,
  key: string,
): Promise<number | undefined> {
  const { context, delays } = deps;
  const { own, settings, operator } = context;
  if (!operator.isRunning()) return OPERATOR_STOPPED_MS;
  const vrg = await own.get<SimVrg>({ ...SIM_KINDS.vrg, ...splitCacheKey(key) });
  if (vrg === undefined) return undefined;
  const { uid, generation = 0, deletionTimestamp, finalizers = [], resourceVersion } = vrg.metadata;
  const remainingMs = delays.remainingMs(
    `${uid}/${generation}/${deletionTimestamp ?? ''}`,
    deletionTimestamp === undefined ? settings.now.vrgDelay : settings.now.deleteDelay,
  );
  if (remainingMs > 0) return remainingMs;
  if (deletionTimestamp !== undefined) return finalize(context, vrg);
  if (!finalizers.includes(FINALIZER)) {
    const metadata = { resourceVersion, finalizers: [...finalizers, FINALIZER] };
    const spec = vrg.spec.async === undefined ? {} : { async: EMPTY_SELECTORS };
    await own.patch({ ...SIM_KINDS.vrg, ...splitCacheKey(key) }, { metadata, spec }, { kind: 'merge' });
    return 1;
  }
  const isPrimary = vrg.spec.replicationState === 'primary';
  const { conditions, status, requeueMs } = await (isPrimary ? reconcilePrimaryVrg : reconcileSecondaryVrg)(
    deps,
    vrg,
  );
  const next: SimVrgStatus = {
    ...status,
    ...(settings.now.stateIs !== '' && { state: settings.now.stateIs }),
    observedGeneration: generation,
    kubeObjectProtection: {},
    conditions: [...conditions, NO_AUTO_CLEANUP].reduce<SimCondition[]>(
      (all, condition) => setSimCondition(all, { ...condition, observedGeneration: generation }),
      vrg.status?.conditions ?? setSimCondition([], { ...NO_HOOK_HAS_RUN, observedGeneration: generation }),
    ),
  };
  const { lastUpdateTime: _, ...before } = vrg.status ?? {};
  let present = vrg;
  if (toSortedJson(next) !== toSortedJson(before)) {
    const withTime = { ...next, lastUpdateTime: new Date().toISOString().replace(/\.\d+Z/, 'Z') };
    // Reread the VRG, so that the update survives a change of finalizers but never overwrites the status of a newer
    // spec.
    const now = await own.get<SimVrg>({ ...SIM_KINDS.vrg, ...splitCacheKey(key) });
    if (now === undefined || now.metadata.generation !== generation) return 1;
    present = await own.replace<SimVrg>({ ...now, status: withTime }, { subresource: 'status' });
  }
  if (isPrimary && vrg.spec.dryRun !== true && next.state === 'Primary')
    await archive(context, archived, present);
  return requeueMs;
}

/** Uploads a primary VRG to its stores if it has changed. Not called for a test failover. */
async function archive(context: SimAgentContext, archived: Map<string, string>, vrg: SimVrg): Promise<void> {
  const { uid = '', generation } = vrg.metadata;
  const version = `${generation}/${toSortedJson(vrg.status)}`;
  if (archived.get(uid) === version) return;
  if ((await archiveVrg(context, { ...vrg, ...SIM_KINDS.vrg })) === undefined) archived.set(uid, version);
}

/** Ends protection for a deleted VRG. A primary also deletes its data from the stores. */
async function finalize(context: SimAgentContext, vrg: SimVrg): Promise<undefined> {
  if (!(vrg.metadata.finalizers ?? []).includes(FINALIZER)) return undefined;
  if (vrg.spec.replicationState === 'primary') await deleteVrgFromStores(context, vrg);
  for (const selected of await listSelectedClaims(context, vrg)) {
    if (vrg.spec.replicationState === 'primary' && selected.image !== undefined)
      await context.storage.stopMirror(selected.image);
    await releaseClaim(context, vrg, selected);
  }
  await finalizeVolSync(context, vrg);
  await removeStorageFinalizer(context.own, vrg as never, FINALIZER, SIM_KINDS.vrg);
  return undefined;
}
