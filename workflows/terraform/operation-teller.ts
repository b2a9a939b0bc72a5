import {
  CancellationScope,
  defineSignal,
  getExternalWorkflowHandle,
  setCurrentDetails,
  setHandler,
} from '@temporalio/workflow';
import { SIGNALS } from '../core/contract.js';
import { now } from '../core/outcome.js';
import { TF_SIGNALS } from './contract.js';
import type { TfOperationInput, Waiting } from './contract.js';
import type { OperationNews, OperationTold } from './contract-activities.js';

/** The signal with which an operation reports to its run. */
const operationSignal = defineSignal<[OperationTold]>(TF_SIGNALS.operation);
/** The minimum interval between reports. Changes in between are sent with the next report. */
const TELL_MS = 300;

/** Reports an operation's progress to its run. */
export interface Teller {
  news: (news: OperationNews) => void;
  /** Sets or clears the reason why the operation is waiting. */
  waits: (waiting: Waiting | undefined) => void;
  /** Sends any pending report, and resolves once it is delivered. */
  last: () => Promise<void>;
  /** The number of refresh (`look`) signals received. */
  looks: () => number;
}

/** Call this before the workflow's first await. */
export function createTeller({ parent, operation }: TfOperationInput): Teller {
  const run = getExternalWorkflowHandle(parent);
  let told: OperationTold = { operation };
  let shown = '';
  let lastMs = 0;
  let looks = 0;
  let sending: Promise<void> = Promise.resolve();
  setHandler(defineSignal(SIGNALS.look), () => {
    looks += 1;
  });

  /** Covers only what the run displays. Heartbeats and revisions are not worth a signal. */
  const face = ({ news, waiting }: OperationTold): string =>
    JSON.stringify([news?.step, news?.moves, news?.isInterrupted, news?.host, news?.state, waiting]);

  function tell(isLast: boolean): void {
    const next = face(told);
    if (next === shown || (!isLast && Date.now() - lastMs < TELL_MS)) return;
    shown = next;
    lastMs = Date.now();
    setCurrentDetails(told.waiting?.message ?? told.news?.step ?? 'starting');
    // The run may have ended in the meantime, in which case it needs no report.
    sending = CancellationScope.nonCancellable(() => run.signal(operationSignal, told)).catch(
      () => undefined,
    );
  }

  return {
    news: ({ end: _, ...news }) => {
      told = { ...told, news };
      tell(false);
    },
    waits: (waiting) => {
      if (told.waiting?.reason === waiting?.reason) return;
      const { waiting: _, ...rest } = told;
      told = waiting === undefined ? rest : { ...rest, waiting: { ...waiting, since: now() } };
      lastMs = 0;
      tell(false);
    },
    last: async () => {
      tell(true);
      await sending;
    },
    looks: () => looks,
  };
}
