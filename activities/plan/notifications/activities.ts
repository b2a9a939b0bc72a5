/** Sends a plan's notifications with the handler of the Notify action (O8.6). */
import { ApplicationFailure } from '@temporalio/activity';
import { consolePath } from '../../../api/core/console-path.js';
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { notify as notifyDescriptor } from '../../../api/plan/actions/notify.js';
import { DR_KIND_NAMES } from '../../../api/plan/kind-names.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { sealedNotification } from '../../../workflows/plan/contract/notification.js';
import type {
  NotificationActivities,
  NotificationInput,
  NotificationResult,
} from '../../../workflows/plan/contract/notification.js';
import { startAttemptMonitor } from '../../core/attempt-monitor.js';
import type { AttemptMonitor } from '../../core/attempt-monitor.js';
import { steadyHeartbeats } from '../../core/heartbeats.js';
import { createIdentityCheck } from '../../core/identity.js';
import { createNotifyHandler } from '../actions/notify/notify.js';
import type { Attempt, AttemptResult } from '../attempt/handler.js';
import { openPlanAccount } from '../attempt/plan-account.js';
import { createPolicyCache } from '../attempt/policies.js';
import { exceptionToResult } from '../attempt/prepare.js';
import { assertSealedInput } from '../attempt/sealed-input.js';
import type { ActivityDeps } from '../deps.js';
import { NO_PRIOR_STORE } from '../objects/prior-store.js';

const HEARTBEAT_MS = 2000;
const { timeoutMs } = notifyDescriptor;

export function createNotificationActivities(deps: ActivityDeps): NotificationActivities {
  const { sealer, log, kube: management } = deps;
  const handler = createNotifyHandler(deps.egress, deps.traceRequest);
  const accountDeps = {
    ...deps,
    policies: createPolicyCache(management),
    confirmIdentity: createIdentityCheck(),
  };

  async function attempt(input: NotificationInput, monitor: AttemptMonitor): Promise<AttemptResult> {
    const task = buildTask(input);
    try {
      const account = await openPlanAccount(input.run, monitor.signal, accountDeps);
      if ('reason' in account) return { kind: 'failed', ...account, effect: 'None' };
      const linked = { ...input, summary: appendConsoleLink(input, deps.consoleUrl) };
      return await handler.run({ ...buildAttempt(linked, monitor), ...account, task, management, log });
    } catch (error) {
      return exceptionToResult(error, task, monitor, log);
    }
  }

  return {
    async sendNotification(input) {
      await assertSealedInput(input, { sealer, purpose: 'notification', covered: sealedNotification });
      const heartbeats = steadyHeartbeats(HEARTBEAT_MS);
      const monitor = startAttemptMonitor({ timeoutMs, details: () => undefined, heartbeats });
      return toNotificationResult(await attempt(input, monitor).finally(() => monitor.stop()));
    },
  };
}

/** Returns the summary with a link to the execution, or to the plan if the event is about no run. */
export function appendConsoleLink(
  { summary, run }: Pick<NotificationInput, 'summary' | 'run'>,
  consoleUrl: string | undefined,
): string {
  if (consoleUrl === undefined) return summary;
  const { namespace, name, plan } = run;
  const { DRPlan, DRPlanExecution } = DR_KIND_NAMES;
  const address = name === '' ? { ...DRPlan, ...plan } : { ...DRPlanExecution, namespace, name };
  return `${summary}\n${consoleUrl}${consolePath(address)}`;
}

const buildTask = ({ run, entry }: NotificationInput): ActionTask => ({
  run,
  at: { stage: 0, workflow: 0, action: 0 },
  direction: 'forward',
  round: 0,
  name: entry,
  type: 'Notify',
  timeoutMs,
  outputs: {},
  phases: {},
});

/** The summary is passed as a parameter, so that it is escaped for the chat service and never rendered. */
function buildAttempt(
  { entry, notify, event, summary, isDrill, run, workflowId }: NotificationInput,
  monitor: AttemptMonitor,
): Omit<Attempt, 'task' | 'kube' | 'identity' | 'policy' | 'management' | 'log'> {
  const mark = isDrill ? '[DRILL] ' : '';
  const subject = mark + (notify.subject || `${event}: ${run.plan.namespace}/${run.name || run.plan.name}`);
  const template = `${mark}${notify.template ? `${notify.template}\n` : ''}$(params.summary)`;
  return {
    action: { name: entry, type: 'Notify', notify: { ...notify, subject, template } },
    scope: {
      params: { summary },
      planName: run.plan.name,
      executionName: run.name,
      operation: run.operation,
      outputs: {},
    },
    event,
    manager: FIELD_MANAGER,
    key: workflowId,
    round: 0,
    signal: monitor.signal,
    deadline: monitor.deadline,
    priors: NO_PRIOR_STORE,
    isRepeated: false,
    beforeEffect: () => monitor.beforeEffect(),
    reportProgress: () => undefined,
    remember: () => undefined,
    remembered: undefined,
  };
}

/** @throws ApplicationFailure if Temporal should retry */
function toNotificationResult(result: AttemptResult): NotificationResult {
  if (result.kind === 'succeeded') return { kind: 'delivered' };
  const { reason, message } =
    result.kind === 'interrupted'
      ? { reason: 'Timeout', message: `no response within ${timeoutMs / 1000}s` }
      : result;
  if (result.kind === 'failed') return { kind: 'failed', message: `${reason}: ${message}` };
  throw ApplicationFailure.create({ type: reason, message: `${reason}: ${message}`, category: 'BENIGN' });
}
