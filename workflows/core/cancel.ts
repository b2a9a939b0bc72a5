import { defineSignal, setHandler } from '@temporalio/workflow';
import type { CancellationScope } from '@temporalio/workflow';
import { SIGNALS } from './contract.js';
import type { CancelRecord, CancelRequest } from './contract.js';
import { isPatched } from './patches.js';

/** The `cancel` signal. Depending on the client, its argument is absent, a string or a {@link CancelRequest}. */
export const cancelSignal = defineSignal<[unknown?]>(SIGNALS.cancel);

/** A workflow's cancellation state. Every kind of cancel request goes through it. */
export interface Cancellation {
  /** Set once, by the first request. */
  readonly record: CancelRecord | undefined;
  /** Whether a request asked to abort a rollback too. */
  readonly forced: boolean;
  readonly preempted: boolean;
  /** The union of the requests' `leave`. */
  readonly leave: string[];
  /** Accepts a request that another workflow of the run received. */
  accept(request: CancelRequest, via: string): void;
}

/**
 * Handles both the `cancel` signal and Temporal's cancellation request, in the same way and idempotently. Call it
 * before the first await, after everything that `onCancel` uses is initialized.
 *
 * @param root the workflow's root scope, which is the only scope that Temporal's cancellation request reaches
 * @param onCancel called for the first request, and again for each that asks for more
 */
export function listenForCancel(
  root: CancellationScope,
  onCancel: (cancellation: Cancellation) => void,
): Cancellation {
  const state: { -readonly [K in keyof Cancellation]: Cancellation[K] } = {
    record: undefined,
    forced: false,
    preempted: false,
    leave: [],
    accept: (request, via) => {
      accept(request, via);
    },
  };
  const accept = (request: CancelRequest, via: string): void => {
    const first = state.record === undefined;
    const firstForced = request.force === true && !state.forced;
    const firstPreempted = request.preempt === true && !state.preempted && isPatched('preempts');
    const added = (request.leave ?? []).filter(
      (at) => !state.leave.includes(at) && isPatched('leaves-to-real-run'),
    );
    if (!first && !firstForced && !firstPreempted && added.length === 0) return;
    state.leave = [...state.leave, ...added];
    state.preempted ||= firstPreempted;
    state.forced ||= firstForced;
    state.record ??= {
      ...(request.reason !== undefined && { reason: request.reason }),
      ...(request.requestedBy !== undefined && { requestedBy: request.requestedBy }),
      via: request.via ?? via,
      time: new Date().toISOString(),
    };
    onCancel(state);
  };
  setHandler(cancelSignal, (argument) => {
    accept(parseCancelRequest(argument), 'Signal');
  });
  root.cancelRequested.catch(() => {
    accept({}, 'CancelRequest');
  });
  return state;
}

const VIA = ['Annotation', 'Signal', 'CancelRequest', 'Delete', 'Preemption'] as const;

/** Parses whatever a user passed to `--input`. A malformed argument never causes a cancel to be rejected. */
export function parseCancelRequest(argument: unknown): CancelRequest {
  if (typeof argument === 'string') return argument === '' ? {} : { reason: argument };
  if (typeof argument !== 'object' || argument === null) return {};
  const { reason, requestedBy, via, force, preempt, leave } = argument as Record<string, unknown>;
  const known = VIA.find((value) => value === via);
  return {
    ...(typeof reason === 'string' && { reason }),
    ...(typeof requestedBy === 'string' && { requestedBy }),
    ...(known !== undefined && { via: known }),
    ...(force === true && { force }),
    ...(force === true && preempt === true && { preempt }),
    ...(Array.isArray(leave) && { leave: leave.filter((at) => typeof at === 'string') }),
  };
}
