/** Controllers for the kinds that only get a `Ready` condition: RunTask, RunTrigger and NotificationTarget. */
import { errorMessage } from '../../../api/core/errors.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { Condition } from '../../../api/core/schema.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';
import type { Informer } from '../../../kube/informer.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { enqueueOn } from '../../core/controller.js';
import type { KindReview, Controller, WatchHandler } from '../../core/controller.js';
import type { Services } from '../../core/services.js';
import { createStatusController } from '../../core/status/controller.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import { PING_WORKFLOW, pingWorkflowId } from '../../../workflows/terraform/contract/ping.js';
import type { PingAnswer, TfPingInput } from '../../../workflows/terraform/contract/ping.js';
import { findWorkspace } from '../start/find-workspace.js';
import { formatCycleMessage, findTriggerCycles } from '../triggers/cycles.js';
import { NO_SERVER } from '../types.js';
import type { IacDeps } from '../types.js';
import { withReadyCondition } from './ready.js';

/** The reason that an object is not ready, or `pending` if that is not known yet. */
type CheckResult = Refusal | 'pending';

const PENDING_REQUEUE_MS = 1_000;
/** How often readiness that depends on the server is checked again. */
const RESYNC_MS = 600_000;
const RETRY_MS = 30_000;

interface ObjectWithStatus {
  metadata: { name: string; namespace?: string; uid?: string; generation?: number };
  status?: { observedGeneration?: number | undefined; conditions?: Condition[] | undefined } | undefined;
}

export function createTfStatusControllers(
  services: Services,
  deps: IacDeps,
  review: () => KindReview,
): Controller[] {
  const { tasks, triggers, targets, workspaces } = deps.caches;
  const createController = <T extends ObjectWithStatus>(
    cache: Informer<T>,
    check: (object: T) => Promise<CheckResult | undefined> | CheckResult | undefined,
    watchHandlers: WatchHandler[] = [],
  ): Controller =>
    createStatusController(services, {
      cache,
      watches: watchHandlers,
      review,
      async reconcile(object) {
        const notReady = await check(object);
        if (notReady === 'pending') return PENDING_REQUEUE_MS;
        const now = deps.now().toISOString();
        await deps.writer.status(cache, refOf(object), (current) =>
          withReadyCondition(
            current as { status?: { conditions?: Condition[] }; metadata: T['metadata'] },
            notReady,
            now,
          ),
        );
        return notReady?.reason === 'ServerUnavailable' ? RETRY_MS : RESYNC_MS;
      },
    });
  const allTriggers = (): string[] => triggers.list().map(keyOf);
  return [
    createController<RunTask>(tasks, (task) => checkTask(deps, task)),
    createController<RunTrigger>(triggers, (trigger) => checkTrigger(deps, trigger), [
      // A change to another trigger can create or break a cycle.
      enqueueOn(triggers, (change) =>
        change.kind === 'set' && change.previous?.metadata.generation === change.object.metadata.generation
          ? []
          : allTriggers(),
      ),
      enqueueOn(workspaces, (change) =>
        change.kind === 'set' && change.previous !== undefined ? [] : findTriggerKeys(deps, change.object),
      ),
    ]),
    createController<NotificationTarget>(targets, (target) => checkTarget(deps, target)),
  ];
}

const findTriggerKeys = (
  { caches }: IacDeps,
  { metadata }: { metadata: { namespace?: string; name: string } },
): string[] =>
  caches.triggers
    .list()
    .filter(({ metadata: { namespace }, spec }) => {
      const isTarget = namespace === metadata.namespace && spec.target.name === metadata.name;
      const isSource =
        (spec.source.namespace ?? namespace) === metadata.namespace && spec.source.name === metadata.name;
      return isTarget || isSource;
    })
    .map(keyOf);

/** Signing keys and other Secret values are read as a ServiceAccount, so one is required. */
const missingAccountRefusal = (account: string | undefined, field: string): Refusal => ({
  reason: 'NoServiceAccount',
  message: `spec.serviceAccountName: is ${account === undefined ? 'missing' : `"${account}"`}; a ServiceAccount is required to read ${field}`,
});

async function checkTask(deps: IacDeps, task: RunTask): Promise<CheckResult | undefined> {
  const { server } = deps;
  const { spec } = task;
  if (spec.hmacKeySecretRef !== undefined && spec.serviceAccountName === undefined)
    return missingAccountRefusal(undefined, 'spec.hmacKeySecretRef');
  if (server === undefined) return NO_SERVER;
  try {
    const { publicUrl } = await server.facts();
    if (publicUrl === undefined) {
      return {
        reason: 'NoPublicUrl',
        message:
          'drover-server has no public URL, so the task cannot send its result; set --public-url (DROVER_PUBLIC_URL)',
      };
    }
  } catch (error) {
    const message = errorMessage(error);
    return { reason: 'ServerUnavailable', message: `drover-server is not responding: ${message}` };
  }
  return ping(deps, task);
}

/** The worker sends the ping, because the bridge has no egress from the cluster and reads no keys (T10.1). */
async function ping(
  { cluster, workflows }: IacDeps,
  { metadata: { namespace = '', name, uid = '', generation = 1 } }: RunTask,
): Promise<CheckResult | undefined> {
  const object = { namespace, name, uid };
  const workflowId = pingWorkflowId(cluster, object, generation);
  const input: TfPingInput = { cluster, object };
  const taskQueue = taskQueues(cluster).worker;
  await workflows.start({ type: PING_WORKFLOW, workflowId, taskQueue, input, memo: object });
  const state = (await workflows.describe(workflowId))?.state;
  if (state === 'Running') return 'pending';
  const answer = state === 'Completed' ? ((await workflows.result(workflowId)) as PingAnswer) : undefined;
  switch (answer?.kind) {
    case 'answered':
      return undefined;
    case 'refused':
      return { reason: answer.reason, message: answer.message };
    case undefined:
      return {
        reason: 'NotAnswered',
        message: 'no response to the ping was recorded; update the task to ping it again',
      };
  }
}

async function checkTrigger(deps: IacDeps, trigger: RunTrigger): Promise<Refusal | undefined> {
  const { namespace = '', uid = '' } = trigger.metadata;
  const { source, target } = trigger.spec;
  const cycle = findTriggerCycles(deps.caches.triggers.list()).get(uid);
  if (cycle !== undefined) return { reason: 'Cycle', message: formatCycleMessage(cycle) };
  for (const [path, of, name] of [
    ['spec.source', source.namespace ?? namespace, source.name],
    ['spec.target', namespace, target.name],
  ] as const) {
    if ((await findWorkspace(deps, of, name)) === undefined)
      return { reason: 'WorkspaceNotFound', message: `${path}.name: workspace "${of}/${name}" not found` };
  }
  return undefined;
}

function checkTarget({ server }: IacDeps, { spec }: NotificationTarget): Refusal | undefined {
  const isSecret = spec.secretRef !== undefined || spec.endpointUrlFrom !== undefined;
  if (isSecret && spec.serviceAccountName === undefined)
    return missingAccountRefusal(
      undefined,
      spec.secretRef === undefined ? 'spec.endpointUrlFrom' : 'spec.secretRef',
    );
  return server === undefined ? NO_SERVER : undefined;
}
