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

/** What an operation tells its run. */
const operationSignal = defineSignal<[OperationTold]>(TF_SIGNALS.operation);
/** Least time between two tellings; what comes in between is told with the next. */
const TELL_MS = 300;

/** Tells the run of an operation how far it is. */
export interface Teller {
  /** Something is new. */
  news: (news: OperationNews) => void;
  /** It waits, or does so no longer. */
  waits: (waiting: Waiting | undefined) => void;
  /** Tells what was held back, and resolves once it has arrived. */
  last: () => Promise<void>;
  /** How often it was asked to look. */
  looks: () => number;
}

/** Begins to tell the run of an operation. Call it before the first await. */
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

  /** What a run shows of it: heartbeats and revisions are not worth a signal. */
  const face = ({ news, waiting }: OperationTold): string =>
    JSON.stringify([news?.step, news?.moves, news?.isInterrupted, news?.host, news?.state, waiting]);

  function tell(isLast: boolean): void {
    const next = face(told);
    if (next === shown || (!isLast && Date.now() - lastMs < TELL_MS)) return;
    shown = next;
    lastMs = Date.now();
    setCurrentDetails(told.waiting?.message ?? told.news?.step ?? 'begins');
    // A run that has ended meanwhile needs no news.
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
