import { setTimeout as sleep } from 'node:timers/promises';
import { encryptForHub } from '../../api/migration/hub-key.js';
import { openVoucher, Refused } from '../../api/migration/voucher.js';
import type { KubeClient } from '../../kube/client.js';
import { createErrorJudge } from '../../components/migration/shared/step-errors.js';
import { readVoucherKeys } from '../../components/migration/shared/voucher-keys.js';
import { stepActivity } from '../../components/migration/shared/step-activity.js';
import {
  READING_STEPS,
  type GlobalSteps,
  type Handlers,
  type Task,
} from '../../workflows/migration/contract-steps.js';
import { checkHubs } from './check-hubs.js';
import { issueCredential, revokeCredential } from './credential.js';
import type { GlobalContext } from './global-hub.js';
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
export const GLOBAL_STEPS: Handlers<GlobalSteps, GlobalContext> = {
  checkHubs,
  lookUpHolders,
  issueCredential,
  revokeCredential,
};

/** Creates one activity per step. Every activity requires a valid signed token (M8.4). */
export function createMigrationActivities(deps: MigrationDeps): object {
  const { namespace } = deps;
  const judge = createErrorJudge({ now: Date.now, isFinal: (error) => error instanceof Refused });
  const activities = Object.entries(GLOBAL_STEPS).map(([name, step]) => {
    const activity = stepActivity(async (task: Task | undefined, { workflowId, signal }) => {
      const kube = actingClient(deps);
      const { signer, publicKeys } = await readVoucherKeys(deps.kube, { namespace });
      const run = openVoucher(task?.voucher, { publicKeys, workflowId, now: kube.now() });
      if (run.operation === 'Preflight' && !READING_STEPS.includes(name))
        throw new Refused('a preflight check cannot make changes');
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
    }, judge);
    return [name, activity] as const;
  });
  return Object.fromEntries(activities);
}

function actingClient({ kube, account, controllerIdentity }: MigrationDeps): KubeClient {
  if (account !== undefined)
    return kube.as({ user: `system:serviceaccount:${account.namespace}:${account.name}` });
  if (controllerIdentity) return kube;
  throw new Refused(
    'no ServiceAccount is configured for migrations; start it with --migration-service-account',
  );
}
