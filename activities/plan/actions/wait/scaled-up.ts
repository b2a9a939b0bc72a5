/** Keeps `wait.ready` from passing a workload without replicas that this run has scaled up (S8.15). */
import { errorMessage } from '../../../../api/core/errors.js';
import { countOf } from '../../../../api/core/text.js';
import { abortable } from '../../../../kube/abortable.js';
import type { KubeObject } from '../../../../kube/object.js';
import { withBoundedSignal } from '../../../core/bounded-signal.js';
import type { Attempt } from '../../attempt/handler.js';
import { createReplicaRequestReader, replicasOf } from './requested-replicas.js';
import type { ReplicaRequest } from './requested-replicas.js';
import type { WaitVerdict } from './wait-judge.js';

export interface ScaleUpCheck {
  /** Reads what the run has asked of those objects that have no replicas. It never rejects. */
  lookUp: (objects: readonly KubeObject[]) => Promise<void>;
  /** Corrects a verdict by what has been looked up. */
  review: (verdict: WaitVerdict, objects: readonly KubeObject[]) => WaitVerdict;
}

const LOOKUP_MS = 10_000;

/** @param kind of the watched objects, which the items of a list lack */
export function createScaleUpCheck(attempt: Attempt, kind: string): ScaleUpCheck {
  const readRequest = createReplicaRequestReader(attempt);
  const answers = new Map<string, { request?: ReplicaRequest | undefined; error?: string }>();
  const listStopped = (objects: readonly KubeObject[]): KubeObject[] =>
    expectsEffects(attempt) ? objects.filter((object) => replicasOf(object) === 0) : [];
  async function readAnswers(objects: readonly KubeObject[], signal: AbortSignal): Promise<void> {
    for (const object of objects) {
      // The stores of records take no signal.
      const reading = signal.aborted
        ? Promise.reject(signal.reason as Error)
        : readRequest({ ...object, kind });
      const answer = await abortable(reading, signal).then(
        (request) => ({ request }),
        (error: unknown) => ({ error: errorMessage(error) }),
      );
      answers.set(object.metadata.name, answer);
    }
  }
  return {
    async lookUp(objects) {
      const open = listStopped(objects).filter(({ metadata }) => !answers.has(metadata.name));
      // The attempt's signal would turn a worker's shutdown into a pass without evidence.
      if (open.length > 0)
        await withBoundedSignal(new AbortController().signal, LOOKUP_MS, (signal) =>
          readAnswers(open, signal),
        );
    },
    review(verdict, objects) {
      if (verdict.kind !== 'met') return verdict;
      const stopped = listStopped(objects).map(({ metadata: { name } }) => ({ name, ...answers.get(name) }));
      const { name, request } = stopped.find((one) => (one.request?.replicas ?? 0) > 0) ?? {};
      if (request !== undefined) {
        const why = `${name} is scaled to zero, but action "${request.action}" asked for ${countOf(request.replicas, 'replica')}; suspend the GitOps controller, autoscaler or webhook that sets them, and scale it up again`;
        return { kind: 'waiting', why, isReported: true };
      }
      const unread = stopped.find(({ error }) => error !== undefined);
      const doubt =
        unread &&
        `${unread.name} is scaled to zero, and it is not known whether this run scaled it up: ${unread.error}`;
      return { ...verdict, doubt: verdict.doubt ?? doubt };
    },
  };
}

/** In an undo, and in a `finally` stage that may follow a rollback, a workload is rightly back at zero. */
const expectsEffects = ({ action, task: { run, direction, runPhase } }: Attempt): boolean =>
  action.wait?.ready === true &&
  direction === 'forward' &&
  run.operation === 'Execute' &&
  (runPhase === undefined || run.rollsBack !== true);
