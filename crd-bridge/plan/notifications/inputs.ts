import { errorsOf } from '../../../api/core/problem.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { checkNotification } from '../../../api/plan/validate/notifications.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import {
  NOTIFICATION_TIMEOUT_MS,
  notificationWorkflowId,
  sealedNotification,
} from '../../../workflows/plan/contract/notification.js';
import type { NotificationInput } from '../../../workflows/plan/contract/notification.js';
import { isFencedDrill } from '../drill/result.js';
import type { DrDeps } from '../types.js';
import type { Occurrence } from './occurrences.js';

export type InputDeps = Pick<DrDeps, 'cluster' | 'sealer'> & {
  /** The ServiceAccount of plans that specify none. */
  defaultAccount: string | undefined;
};

/** What the occurrences are about. Without an execution, they are about the plan itself. */
export interface Subject {
  plan: DRPlan;
  execution?: DRPlanExecution;
}

/** Builds one sealed input for each occurrence and each entry of the plan that wants it. */
export function buildNotificationInputs(
  deps: InputDeps,
  subject: Subject,
  occurrences: readonly Occurrence[],
): NotificationInput[] {
  const { plan, execution } = subject;
  const run = buildIdentity(deps, subject);
  const notAfter = new Date(Date.now() + NOTIFICATION_TIMEOUT_MS).toISOString();
  const isDrill = isFencedDrill(execution?.status);
  return occurrences.flatMap(({ event, key, summary }) =>
    (plan.spec.notifications ?? [])
      .filter(({ events }) => events.includes(event))
      .filter(
        ({ runModes }) => execution === undefined || (runModes?.some((mode) => mode === run.runMode) ?? true),
      )
      // An invalid entry makes the plan Invalid, which reports it.
      .filter((entry) => errorsOf(checkNotification(entry, '')).length === 0)
      .map(({ name: entry, notify }) => {
        // Only a holder of the keyring can predict the ID, and so suppress the message by taking it first.
        const [digest] = deps.sealer.digits({ uid: run.uid || run.plan.uid, entry, event, key });
        const workflowId = notificationWorkflowId(deps.cluster, run.namespace, digest);
        const input = { workflowId, entry, notify, event, summary, isDrill, run, notAfter };
        return { ...input, seal: deps.sealer.seal('notification', sealedNotification(input)) };
      }),
  );
}

function buildIdentity({ cluster, defaultAccount }: InputDeps, { plan, execution }: Subject): RunIdentity {
  const { name, namespace = 'default', uid = '' } = plan.metadata;
  const account = plan.spec.serviceAccountName ?? defaultAccount;
  return {
    cluster,
    namespace,
    name: execution?.metadata.name ?? '',
    uid: execution?.metadata.uid ?? '',
    plan: { name, namespace, uid },
    operation: execution?.spec.operationType ?? 'Execute',
    runMode: execution?.spec.runMode ?? 'Planned',
    ...(account !== undefined && { serviceAccountName: account }),
    snapshot: { name: '', namespace: '', digest: '', parts: 0 },
  };
}
