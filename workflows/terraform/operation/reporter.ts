import {
  CancellationScope,
  defineSignal,
  getExternalWorkflowHandle,
  setCurrentDetails,
  setHandler,
} from '@temporalio/workflow';
import { SIGNALS } from '../../core/contract.js';
import { now } from '../../core/outcome.js';
import { TF_SIGNALS } from '../contract.js';
import type { TfOperationInput, WaitingReason } from '../contract.js';
import type { OperationUpdate, OperationReport } from '../contract/activities.js';

/** The signal with which an operation reports to its run. */
const operationSignal = defineSignal<[OperationReport]>(TF_SIGNALS.operation);
/** The minimum interval between reports. Changes in between are sent with the next report. */
const MIN_REPORT_INTERVAL_MS = 300;

export const isPodReason = (reason: string | undefined): boolean =>
  reason === 'PodPending' || reason === 'PodNotStarted';

/** Reports an operation's progress to its run. */
export interface OperationReporter {
  update: (progress: OperationUpdate) => void;
  /** Sets or clears the reason why the operation is waiting. */
  setWaiting: (waiting: WaitingReason | undefined) => void;
  /** Sends any pending report, and resolves once it is delivered. */
  flush: () => Promise<void>;
  /** The number of refresh (`look`) signals received. */
  refreshCount: () => number;
}

/** Call this before the workflow's first await. */
export function createOperationReporter({ parent, operation }: TfOperationInput): OperationReporter {
  const run = getExternalWorkflowHandle(parent);
  let report: OperationReport = { operation };
  let lastFingerprint = '';
  let lastMs = 0;
  let refreshCount = 0;
  let sending: Promise<void> = Promise.resolve();
  setHandler(defineSignal(SIGNALS.look), () => {
    refreshCount += 1;
  });

  /** Covers only what the run displays. Heartbeats and revisions are not worth a signal. */
  const fingerprint = ({ news: progress, waiting }: OperationReport): string =>
    JSON.stringify([
      progress?.step,
      progress?.moves,
      progress?.isInterrupted,
      progress?.host,
      progress?.state,
      waiting,
    ]);

  function send(isLast: boolean): void {
    const next = fingerprint(report);
    if (next === lastFingerprint || (!isLast && Date.now() - lastMs < MIN_REPORT_INTERVAL_MS)) return;
    lastFingerprint = next;
    lastMs = Date.now();
    setCurrentDetails(report.waiting?.message ?? report.news?.step ?? 'starting');
    // The run may have ended in the meantime, in which case it needs no report.
    sending = CancellationScope.nonCancellable(() => run.signal(operationSignal, report)).catch(
      () => undefined,
    );
  }

  return {
    update: ({ end: _, ...progress }) => {
      report = { ...report, news: progress };
      send(false);
    },
    setWaiting: (waiting) => {
      // One problem of a pod can follow another, such as a missing image after a missing node.
      const isOtherProblem = isPodReason(waiting?.reason) && report.waiting?.message !== waiting?.message;
      if (report.waiting?.reason === waiting?.reason && !isOtherProblem) return;
      const { waiting: _, ...rest } = report;
      report = waiting === undefined ? rest : { ...rest, waiting: { ...waiting, since: now() } };
      lastMs = 0;
      send(false);
    },
    flush: async () => {
      send(true);
      await sending;
    },
    refreshCount: () => refreshCount,
  };
}
