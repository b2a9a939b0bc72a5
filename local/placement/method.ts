/** How a simulated VRG chooses between volume replication and VolSync for each claim. */
import type { SimAgentContext } from './agent.js';
import { SIM_KINDS, type SimVrg } from './kinds.js';
import { listSelectedClaims, type SelectedClaim } from './vrg/protect.js';
import type { VrgReconcileContext, VrgReconcileResult } from './vrg/reconcile.js';

const USE_VOLSYNC = 'drplacementcontrol.ramendr.openshift.io/use-volsync-for-pvc-protection';
const CLASS_CACHE_MS = 10_000;

export interface ClaimsByMethod {
  replicated: SelectedClaim[];
  volSync: SelectedClaim[];
}

export async function listClaimsByMethod(deps: VrgReconcileContext, vrg: SimVrg): Promise<ClaimsByMethod> {
  const claims: ClaimsByMethod = { replicated: [], volSync: [] };
  for (const one of await listSelectedClaims(deps.context, vrg)) {
    const isVolSync = await usesVolSync(deps, vrg, one.claim.spec.storageClassName ?? 'regional');
    claims[isVolSync ? 'volSync' : 'replicated'].push(one);
  }
  return claims;
}

/** Returns the result for a VRG that has a VolSync claim although VolSync is disabled. */
export function refuseDisabledVolSync(vrg: SimVrg, claims: ClaimsByMethod): VrgReconcileResult | undefined {
  if (vrg.spec.volSync?.disabled !== true || claims.volSync.length === 0) return undefined;
  const message = 'A PVC has no replication class, and VolSync is disabled';
  return {
    conditions: [{ type: 'DataReady', status: 'False', reason: 'Error', message }],
    status: { state: 'Unknown' },
    requeueMs: 1000,
  };
}

async function usesVolSync(
  { context, classes }: VrgReconcileContext,
  { metadata, spec }: SimVrg,
  className: string,
): Promise<boolean> {
  if (spec.async === undefined) return false;
  if (metadata.annotations?.[USE_VOLSYNC] === 'true') return true;
  const peerClass = spec.async.peerClasses?.find(({ storageClassName }) => storageClassName === className);
  if (peerClass !== undefined) return !peerClass.replicationID && peerClass.offloaded !== true;
  let known = classes.get(className);
  if (known === undefined || known.until < Date.now()) {
    known = {
      isVolSync: await lacksReplicationClass(context, className),
      until: Date.now() + CLASS_CACHE_MS,
    };
    classes.set(className, known);
  }
  return known.isVolSync;
}

/** Unlike Ramen, accepts a storage class that does not exist, so that an application can use any name. */
async function lacksReplicationClass({ own }: SimAgentContext, name: string): Promise<boolean> {
  const storageClass = await own.get({ ...SIM_KINDS.storageClass, name });
  if (storageClass === undefined) return false;
  const { items } = await own.list<{ spec?: { provisioner?: string } }>(SIM_KINDS.replicationClass);
  return !items.some(({ spec }) => spec?.provisioner === storageClass['provisioner']);
}
