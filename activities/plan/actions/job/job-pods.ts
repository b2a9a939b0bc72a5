/** Confirms that a Job's pods, which outlive the Job, have really stopped (S3.26, S3.27). */
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import type { PodsStopState } from '../../attempt/handler.js';
import { LimitReached } from '../../attempt/limited-client.js';
import { formatDuration } from '../../../../api/core/duration.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { isLivePod } from '../../../../api/core/pod-status.js';
import type { Pod } from '../../../core/pod-diagnosis.js';

const POD_POLL_MS = 500;
/** The Kubernetes default for terminationGracePeriodSeconds. */
const DEFAULT_GRACE_SECONDS = 30;
/** How long to wait for pods after their grace period, by default. */
export const STOP_WAIT_MS = 300_000;
const MAX_NAMED = 20;

/** The result of one poll. `none` means that there are no pods at all, not even terminated ones. */
type PollResult = Exclude<PodsStopState, { kind: 'quiet' }> | { kind: 'quiet'; none: boolean };

/**
 * Why a Job is no longer running.
 * - `interrupted`: its action ended without a result.
 * - `stageEnded`: its stage was terminated externally.
 * - `displaced`: it was left by an earlier run and blocked a hook.
 * - `disappeared`: it is gone, although Drover did not delete it.
 * - `unknown`: the run was started by an older release, which does not record the cause.
 */
export type StopCause =
  | {
      kind: 'cancelled' | 'interrupted' | 'stageEnded' | 'undone' | 'displaced' | 'disappeared' | 'unknown';
    }
  | { kind: 'timedOut'; timeoutMs: number };

/**
 * Describes what happened to a Job.
 *
 * @param isGone whether the Job was already gone when Drover tried to delete it
 */
export function describeJobFate(cause: StopCause, isGone: boolean): string {
  const because = (why: string): string => (isGone ? `is gone, ${why}` : `was deleted because ${why}`);
  switch (cause.kind) {
    case 'cancelled':
      return because('its action was cancelled');
    case 'timedOut':
      return because(`it did not finish within ${formatDuration(cause.timeoutMs)}`);
    case 'interrupted':
      return because('its action ended without a result');
    case 'stageEnded':
      return because('its stage was terminated externally');
    case 'undone':
      return isGone ? 'is gone, its action is undone' : 'was deleted to undo its action';
    case 'displaced':
      return `was left by an earlier run and ${isGone ? 'is gone' : 'was deleted to make way for this one'}`;
    case 'disappeared':
      return 'was deleted by another client or by its TTL';
    case 'unknown':
      return isGone ? 'is gone' : 'was deleted';
  }
}

/** Options for waiting until a Job's pods have stopped. */
export interface PodsWait {
  /** The Job as shown in messages: `Job namespace/name`. */
  shown: string;
  /** What happened to the Job. See {@link describeJobFate}. */
  fate: string;
  find: (signal: AbortSignal) => Promise<Pod[]>;
  /** The API server's time in Unix milliseconds. Pod deletion timestamps use this clock. */
  now: () => number;
  /** When the Job was deleted, by the same clock. Used for pods that have no deletion timestamp yet. */
  stoppedAt: number;
  /** The pod template's grace period. Used when pods cannot be listed. */
  graceMs: number;
  /** How long to wait for pods after their grace period. */
  waitMs: number;
  report: (message: string) => void;
  signal: AbortSignal;
}

/** `terminationGracePeriodSeconds` of a pod's spec, in milliseconds. */
export function gracePeriodMs(spec: unknown): number {
  const { terminationGracePeriodSeconds: seconds } = (spec ?? {}) as {
    terminationGracePeriodSeconds?: unknown;
  };
  return (typeof seconds === 'number' ? seconds : DEFAULT_GRACE_SECONDS) * 1000;
}

/** Waits until all pods are gone or terminal, the wait times out, or the signal is aborted. */
export async function waitForPodsToStop(wait: PodsWait): Promise<PodsStopState> {
  const { shown, fate, signal } = wait;
  let message = `${shown} ${fate}; it is not yet known whether its pods are gone`;
  // The Job controller may not have observed the delete yet, so a newly created Job may still get a pod.
  let isSure = false;
  while (!signal.aborted) {
    const seen = await pollPods(wait);
    switch (seen.kind) {
      case 'quiet':
        if (isSure || !seen.none) return { kind: 'quiet' };
        break;
      case 'unconfirmed':
        return seen;
      case 'waiting':
        ({ message } = seen);
        wait.report(message);
    }
    isSure = true;
    await sleepUnlessAborted(POD_POLL_MS, signal);
  }
  return { kind: 'waiting', message };
}

async function pollPods(wait: PodsWait): Promise<PollResult> {
  const { shown } = wait;
  const prefix = `${shown} ${wait.fate}`;
  try {
    const found = await wait.find(wait.signal);
    const pods = found.filter(isLivePod);
    if (pods.length === 0) return { kind: 'quiet', none: found.length === 0 };
    const podNames = pods.map(describePod);
    if (pods.some((pod) => wait.now() < waitDeadline(pod, wait))) {
      return {
        kind: 'waiting',
        message: `${prefix}; waiting for its pods to terminate: ${formatList(podNames)}`,
      };
    }
    return {
      kind: 'unconfirmed',
      places: podNames.slice(0, MAX_NAMED),
      message: `StopUnconfirmed: ${prefix}, but these pods still exist ${formatDuration(wait.waitMs)} after their grace period: ${formatList(podNames)}; make sure that they have stopped before starting a replacement`,
    };
  } catch (error) {
    if (wait.signal.aborted || isRetryable(error) || (error instanceof KubeError && error.code === 401)) {
      const why = error instanceof KubeError ? `: ${error.message}` : '';
      return { kind: 'waiting', message: `${prefix}; its pods cannot be read${why}` };
    }
    if (error instanceof LimitReached) {
      const message = `StopUnconfirmed: ${prefix}, but ${error.message}; make sure that its pods have stopped`;
      return { kind: 'unconfirmed', places: [shown], message };
    }
    if (!(error instanceof KubeError)) throw error;
    // Without permission to list pods, the only thing known is how long they may take to stop.
    const hidden = `listing its pods is not permitted (${error.message})`;
    return wait.now() < wait.stoppedAt + wait.graceMs
      ? { kind: 'waiting', message: `${prefix}; ${hidden}, so the action waits for their grace period` }
      : {
          kind: 'unconfirmed',
          places: [shown],
          message: `StopUnconfirmed: ${prefix}, but ${hidden}; make sure that they have stopped before starting a replacement`,
        };
  }
}

/** A pod's deletionTimestamp already includes its grace period. */
function waitDeadline({ metadata, spec }: Pod, { stoppedAt, waitMs }: PodsWait): number {
  const deleted = Date.parse(metadata.deletionTimestamp ?? '');
  return (Number.isNaN(deleted) ? stoppedAt + gracePeriodMs(spec) : deleted) + waitMs;
}

function describePod({ metadata, spec }: Pod): string {
  const node = spec?.nodeName;
  return `pod ${metadata.namespace ?? 'default'}/${metadata.name}${node === undefined ? '' : ` on node ${node}`}`;
}

const formatList = (places: string[]): string =>
  `${places.slice(0, MAX_NAMED).join(', ')}${places.length > MAX_NAMED ? `, and ${places.length - MAX_NAMED} more` : ''}`;
