/** Runs steps as activities, with the options in M11.4. */
import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  CancellationScope,
  condition,
  defineSignal,
  isCancellation,
  scheduleActivity,
  setHandler,
  sleep,
  TimeoutFailure,
} from '@temporalio/workflow';
import type { MigrationFailure } from '../../api/migration/stages.js';
import { listenForCancel } from '../core/cancel.js';
import { taskQueues } from '../core/contract.js';
import { isPatched } from '../core/patches.js';
import { HUB_REPORT, type HubReport } from './contract-events.js';
import { gatewayQueue, hubQueues, type MigrationInput } from './contract.js';
import { isWaitingStep } from './contract-steps.js';
import type { EventPorts } from './event-exchange.js';
import { isHubReport } from './hub-report.js';
import {
  createStepCalls,
  MIGRATION_CANCELLED,
  type StepCallResult,
  type StepCallOptions,
  type MigrationPorts,
} from './ports.js';

export interface TemporalPorts extends MigrationPorts {
  /** Runs work in a cancellable scope. Everything else in the workflow is shielded from cancellation. */
  cancellable<T>(work: () => Promise<T>): Promise<T>;
}

/**
 * Creates the ports and listens for cancellation. Call it in the root scope, and use the ports in a non-cancellable
 * scope.
 */
export function createTemporalPorts({
  voucher,
  times,
}: Pick<MigrationInput, 'voucher' | 'times'>): TemporalPorts {
  const { cluster, from, to } = voucher.value;
  const scopes = new Set<CancellationScope>();
  const cancellation = listenForCancel(CancellationScope.current(), () => {
    for (const scope of scopes) scope.cancel();
  });
  const cancellable = <T>(work: () => Promise<T>): Promise<T> => {
    const scope = new CancellationScope();
    scopes.add(scope);
    return scope.run(work).finally(() => scopes.delete(scope));
  };
  const calls = createStepCalls((party, step, input, bounds) => {
    const hub = party === 'source' ? from : to;
    const route =
      party === 'global'
        ? { who: 'the worker', taskQueue: taskQueues(cluster).urgent }
        : {
            who: `the agent of ${hub}`,
            taskQueue: hubQueues(cluster, hub)[isWaitingStep(step) ? 'waits' : 'steps'],
          };
    const call = (): Promise<StepCallResult<unknown>> =>
      callStep(step, { ...input, voucher }, { ...route, ...bounds });
    return bounds.cancellable === true ? cancellable(call) : call();
  });
  return {
    ...calls,
    times,
    cancellable,
    now: () => Date.now(),
    sleep: (ms) => sleep(ms),
    isCancelled: () => cancellation.record !== undefined,
  };
}

/** Creates the ports that reach agents through the gateway, and listens for their reports. */
export function createEventPorts({ voucher }: MigrationInput): EventPorts {
  const reports: HubReport[] = [];
  setHandler(defineSignal<[unknown]>(HUB_REPORT), (report) => {
    if (isHubReport(report) && !reports.some(({ eventId }) => eventId === report.eventId))
      reports.push(report);
  });
  const gateway = { who: 'the gateway', taskQueue: gatewayQueue(voucher.value.cluster) };
  return {
    reports,
    reportsEveryBlock: () => isPatched('migration-reports-every-block'),
    send: (dispatch) => (bounds) =>
      callStep('sendEvent', { ...dispatch, voucher }, { ...gateway, ...bounds }),
    until: (test, ms) => condition(test, Math.max(1, Math.ceil(ms))),
  };
}

async function callStep(
  step: string,
  task: object,
  options: StepCallOptions & { who: string; taskQueue: string },
): Promise<StepCallResult<unknown>> {
  const { who, taskQueue, withinMs, once } = options;
  try {
    const value = await scheduleActivity(step, [task], {
      taskQueue,
      scheduleToCloseTimeout: Math.ceil(withinMs),
      heartbeatTimeout: '8s',
      cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
      retry: {
        initialInterval: '1s',
        backoffCoefficient: 2,
        maximumInterval: '15s',
        ...(once === true && { maximumAttempts: 1 }),
      },
      summary: `by ${who}`,
    });
    return { ok: true, value };
  } catch (error) {
    if (isCancellation(error)) return { ok: false, failure: MIGRATION_CANCELLED };
    if (!(error instanceof ActivityFailure)) throw error;
    return { ok: false, failure: toStepFailure(error, { who, step }) };
  }
}

/** For a timeout, the message includes the last error, if there was one. */
function toStepFailure(
  { cause }: ActivityFailure,
  { who, step }: { who: string; step: string },
): MigrationFailure {
  const last = cause instanceof TimeoutFailure ? cause.cause : cause;
  if (!(last instanceof ApplicationFailure))
    return { reason: 'Timeout', message: `${who} did not respond (${step})` };
  return {
    reason: last.nonRetryable === true ? 'Error' : 'Timeout',
    message: `${who} (${step}): ${last.message}`,
  };
}
