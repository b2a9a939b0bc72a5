import { sealedReadBackInput, sealedReadings } from '../../../workflows/plan/contract/read-back.js';
import type { ReadBackActivities } from '../../../workflows/plan/contract/read-back.js';
import { createIdentityCheck } from '../../core/identity.js';
import { createPolicyCache } from '../attempt/policies.js';
import { assertSealedInput } from '../attempt/sealed-input.js';
import { createSnapshotStore } from '../attempt/snapshots.js';
import { createTargetConnector } from '../attempt/target.js';
import { createCredentialBroker } from '../cloud/broker.js';
import type { ActivityDeps } from '../deps.js';
import { createPriorStore } from '../objects/prior-store.js';
import { readBack, type ReadBackDeps } from './read-back.js';

export function createReadBackActivities(deps: ActivityDeps): ReadBackActivities {
  const { kube, sealer } = deps;
  const readDeps: ReadBackDeps = {
    kube,
    egress: deps.egress,
    controllerIdentity: deps.controllerIdentity,
    confirmIdentity: createIdentityCheck(),
    policies: createPolicyCache(kube),
    // A cache of its own, so that checks never evict the snapshot of a live run.
    snapshots: createSnapshotStore(kube),
    priors: createPriorStore(deps),
    targets: createTargetConnector(deps.egress, deps.traceRequest),
    credentials: createCredentialBroker(deps),
  };
  return {
    async readBack(input, site) {
      await assertSealedInput(input, { sealer, purpose: 'read-back', covered: sealedReadBackInput });
      const result = await readBack(input, site ?? undefined, readDeps);
      return { ...result, seal: sealer.seal('read-back', sealedReadings(input.workflowId, result)) };
    },
  };
}
