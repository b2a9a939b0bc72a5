/** Receives and verifies the requests that the bridge sends to steer a run (O1.6). */
import {
  ActivityCancellationType,
  CancellationScope,
  condition,
  defineSignal,
  proxyLocalActivities,
  setHandler,
} from '@temporalio/workflow';
import { isObject } from '../../api/core/json.js';
import type { SteerRequest } from '../../api/plan/steering/request.js';
import type { StartGate } from '../core/concurrency.js';
import { PLAN_SIGNALS } from './contract.js';
import type { VerifyRequestTask, WorkerActivities } from './contract/tasks.js';

export const steerSignal = defineSignal<[SteerRequest]>(PLAN_SIGNALS.steer);

const { verifyRequest } = proxyLocalActivities<Pick<WorkerActivities, 'verifyRequest'>>({
  startToCloseTimeout: '10s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
  retry: { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '1m' },
});

export interface RequestListenerSetup extends Omit<VerifyRequestTask, 'request'> {
  /** IDs of the requests that the run handled before this workflow started. */
  handled?: readonly string[] | undefined;
  /** Cancelling this scope ends a pause. */
  scope: CancellationScope;
  /**
   * Called once for each authentic request.
   *
   * @param isOutdated it is a pause or a resume, and a later one has already been handled
   */
  handle: (request: SteerRequest, isOutdated: boolean) => void;
}

export interface RequestListener {
  /** Closed while a user has paused the run. */
  gate: StartGate;
  setPaused: (isPaused: boolean) => void;
  handledIds: () => string[];
}

export const isPauseOrResume = ({ verb }: SteerRequest): boolean => verb === 'pause' || verb === 'resume';

/** Handles the `steer` signal. Requests are verified concurrently, so that one with an unknown key delays no other. */
export function listenForRequests(setup: RequestListenerSetup): RequestListener {
  const { run, stage, scope } = setup;
  const handled = new Set(setup.handled);
  const seen = new Set<string>();
  const state = { isPaused: false, unverifiedPauses: 0, arrivals: 0, lastSwitch: 0 };

  async function receive(request: SteerRequest): Promise<void> {
    const arrival = (state.arrivals += 1);
    // Nothing starts while a pause is being verified, because the run may already have reported it as applied.
    const pauses = request.verb === 'pause' ? 1 : 0;
    state.unverifiedPauses += pauses;
    try {
      const outcome = await verifyRequest({ run, stage, request });
      if (outcome.kind !== 'vouched' || handled.has(request.id)) return;
      handled.add(request.id);
      const isOutdated = isPauseOrResume(request) && arrival < state.lastSwitch;
      if (isPauseOrResume(request) && !isOutdated) state.lastSwitch = arrival;
      setup.handle(request, isOutdated);
    } finally {
      state.unverifiedPauses -= pauses;
    }
  }

  setHandler(steerSignal, (request) => {
    // A forged signal can have any argument.
    if (!isObject(request) || handled.has(request.id)) return;
    // Every replica of the bridge sends a request. The key includes the seal, so that a forgery cannot block it.
    const key = `${request.id} ${request.seal ?? ''}`;
    if (seen.has(key)) return;
    seen.add(key);
    CancellationScope.nonCancellable(() => receive(request)).catch(() => seen.delete(key));
  });

  const isClosed = (): boolean =>
    (state.isPaused || state.unverifiedPauses > 0) && !scope.consideredCancelled;
  return {
    gate: { isClosed, opened: () => CancellationScope.nonCancellable(() => condition(() => !isClosed())) },
    setPaused: (isPaused) => {
      state.isPaused = isPaused;
    },
    handledIds: () => [...handled],
  };
}
