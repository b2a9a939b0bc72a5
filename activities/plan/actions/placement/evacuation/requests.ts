/** Sends the requests of one attempt. A failed request stops no other. */
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import { MAX_CONCURRENT_REQUESTS } from '../../../../../api/placement/selection.js';
import { forEachWithLimit } from '../../../../../runtime/concurrency.js';
import type { Attempt } from '../../../attempt/handler.js';
import { sendMoveRequest, type SendResult } from './hub.js';
import type { ApplicationProgress, MoveRequest } from './progress.js';

export type DueRequest = ApplicationProgress & { request: MoveRequest };

export interface RequestSender {
  /** The requests that the API server has neither accepted nor refused yet. */
  listDue(all: readonly ApplicationProgress[]): DueRequest[];
  send(due: readonly DueRequest[]): Promise<void>;
  resultOf(one: ApplicationProgress): SendResult | undefined;
  /** Shows why requests have failed. */
  addFailures(all: readonly ApplicationProgress[]): ApplicationProgress[];
}

/** Includes the epoch, because a new one has forgotten that a loss was accepted (P27.4). */
function idOf({ name, request }: ApplicationProgress): string {
  const metadata = request?.control.metadata;
  return `${name} ${metadata?.generation} ${metadata?.annotations?.[ANNOTATIONS.workflow]}`;
}

export function createRequestSender(attempt: Attempt, options?: { dryRun: boolean }): RequestSender {
  const results = new Map<string, SendResult>();
  const resultOf = (one: ApplicationProgress): SendResult | undefined => results.get(idOf(one));
  return {
    resultOf,
    listDue: (all) =>
      all.filter(
        (one): one is DueRequest =>
          one.request !== undefined && (resultOf(one)?.state ?? 'sending') === 'sending',
      ),
    send: (due) =>
      forEachWithLimit(due, MAX_CONCURRENT_REQUESTS, async (one) => {
        results.set(idOf(one), await sendMoveRequest(attempt, one.request, options));
      }),
    addFailures: (all) =>
      all.map((one) => {
        const result = resultOf(one);
        if (result === undefined || result.state === 'sent') return one;
        const isLeftOut = result.state === 'refused' && one.stage === 'queued';
        return { ...one, stage: isLeftOut ? 'leftOut' : 'stuck', message: result.message };
      }),
  };
}
