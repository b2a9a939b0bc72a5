import type { PreflightActivities } from '../../../workflows/plan/contract/preflight.js';
import { sealedReadinessInput, sealedReadinessResult } from '../../../workflows/plan/contract/readiness.js';
import type { ReadinessActivities } from '../../../workflows/plan/contract/readiness.js';
import { createIdentityCheck } from '../../core/identity.js';
import { createPolicyCache } from '../attempt/policies.js';
import { assertSealedInput } from '../attempt/sealed-input.js';
import { createSnapshotStore } from '../attempt/snapshots.js';
import {
  createTaskVerifier,
  retryVerificationLater,
  SealNotYetVerified,
  SealRejected,
} from '../attempt/task-verifier.js';
import type { ActivityDeps } from '../deps.js';
import { checkSnapshot, checkSnapshotRisks } from './check-snapshot.js';
import type { SnapshotCheckDeps } from './check-snapshot.js';
import { createSiteReader } from './read-sites.js';
import { createLagReader } from './target-lag.js';
import type { WorkspaceInspector } from './preflight-workspace.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';

/** Creates the activities that check a plan without running it. */
export function createPreflightActivities(
  deps: ActivityDeps,
  inspectWorkspace?: WorkspaceInspector,
): PreflightActivities & ReadinessActivities {
  const { sealer } = deps;
  const verifier = createTaskVerifier(deps);
  const checkDeps: SnapshotCheckDeps = {
    kube: deps.kube,
    inspectWorkspace,
    egress: deps.egress,
    controllerIdentity: deps.controllerIdentity,
    // A cache of its own, so that checks never evict the snapshot of a live run.
    snapshots: createSnapshotStore(deps.kube),
    policies: createPolicyCache(deps.kube),
    confirmIdentity: createIdentityCheck(),
  };
  const readSites = createSiteReader(checkDeps);
  const readLag = createLagReader(checkDeps);
  const findSealProblem = (run: RunIdentity): Promise<string | undefined> =>
    verifier.run(run, 0).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof SealRejected) return error.message;
        throw error instanceof SealNotYetVerified ? retryVerificationLater(error) : error;
      },
    );
  return {
    async preflight({ run }) {
      const message = await findSealProblem(run);
      return message === undefined
        ? checkSnapshot(run, checkDeps, 'run')
        : { kind: 'failed', reason: 'NotSealed', message };
    },
    checkRisks: (task) =>
      checkSnapshotRisks(task, checkDeps, async (run) => (await findSealProblem(run)) === undefined),
    async checkReadiness(input) {
      await assertSealedInput(input, { sealer, purpose: 'readiness', covered: sealedReadinessInput });
      const { run, survey, lag, nestedKinds } = input;
      const outcome = await ((survey && readSites(run, survey)) ??
        (lag && readLag(run, lag)) ??
        checkSnapshot(run, checkDeps, 'readiness', nestedKinds));
      return { outcome, seal: sealer.seal('readiness', sealedReadinessResult(input.workflowId, outcome)) };
    },
  };
}
