import { setTimeout as sleep } from 'node:timers/promises';
import { encryptForHub } from '../../api/migration/hub-key.js';
import { verifyMigrationToken, MigrationRejectedError } from '../../api/migration/signed-token.js';
import type { KubeClient } from '../../kube/client.js';
import { createStepErrorClassifier } from './shared/step-errors.js';
import { readMigrationTokenKeys } from './shared/token-keys.js';
import { createStepActivity } from './shared/step-activity.js';
import {
  READ_ONLY_STEPS,
  type GlobalSteps,
  type StepHandlers,
  type MigrationTask,
} from '../../workflows/migration/contract-steps.js';
import { checkHubs } from './check-hubs.js';
import { issueCredential, revokeCredential } from './credential.js';
import type { GlobalHubContext } from './global-hub.js';
import { lookUpHolders } from './holders.js';

/** Dependencies of the worker's migration activities. */
export interface MigrationDeps {
  /** Client for the global hub, with the worker's own identity. */
  kube: KubeClient;
  /** The namespace that Drover is installed in. */
  namespace: string;
  /**
   * The ServiceAccount that steps impersonate (M1.8). Without one, steps fail unless `controllerIdentity` lets them use
   * the worker's identity.
   */
  account: { namespace: string; name: string } | undefined;
  controllerIdentity: boolean;
}

/** The steps that run against the global hub. */
export const GLOBAL_STEPS: StepHandlers<GlobalSteps, GlobalHubContext> = {
  checkHubs,
  lookUpHolders,
  issueCredential,
  revokeCredential,
};

/** Creates one activity per step. Every activity requires a valid signed token (M8.4). */
export function createMigrationActivities(deps: MigrationDeps): object {
  const { namespace } = deps;
  const classifyError = createStepErrorClassifier({
    now: Date.now,
    isFinal: (error) => error instanceof MigrationRejectedError,
  });
  const activities = Object.entries(GLOBAL_STEPS).map(([name, step]) => {
    const activity = createStepActivity(async (task: MigrationTask | undefined, { workflowId, signal }) => {
      const kube = impersonatingClient(deps);
      const { signer, publicKeys } = await readMigrationTokenKeys(deps.kube, { namespace });
      const run = verifyMigrationToken(task?.voucher, { publicKeys, workflowId, now: kube.now() });
      if (run.operation === 'Preflight' && !READ_ONLY_STEPS.includes(name))
        throw new MigrationRejectedError('a preflight check cannot make changes');
      return step(
        {
          kube,
          namespace,
          run,
          signer,
          encrypt: encryptForHub,
          pause: (ms) => sleep(ms, undefined, { signal }),
        },
        task as never,
      );
    }, classifyError);
    return [name, activity] as const;
  });
  return Object.fromEntries(activities);
}

function impersonatingClient({ kube, account, controllerIdentity }: MigrationDeps): KubeClient {
  if (account !== undefined)
    return kube.as({ user: `system:serviceaccount:${account.namespace}:${account.name}` });
  if (controllerIdentity) return kube;
  throw new MigrationRejectedError(
    'no ServiceAccount is configured for migrations; start it with --migration-service-account',
  );
}
