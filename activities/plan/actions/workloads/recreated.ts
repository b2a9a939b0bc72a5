/** Undoes a Stop or a Start on the objects that have been deployed again since, which the undo of the recorded ones leaves out (S18.8). */
import { isStopped } from '../../../../api/plan/effects/stops.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import type { PriorDocument } from '../../objects/prior.js';
import { objectErrorToResult } from '../objects/object-errors.js';
import { planResume, planStop, type Change } from './changes.js';
import { formatNames, openSession } from './session.js';
import { formatName, numberOr, specOf, type Site } from './site.js';

function planRestore(site: Site, documents: readonly PriorDocument[], wasStop: boolean): Change[] {
  const priors = new Map<string, KubeObject>(
    documents.flatMap(({ object, part }) =>
      object ? [[formatName(object), { ...object, ...part?.value }]] : [],
    ),
  );
  return planStop(site).flatMap((stop): Change[] => {
    const prior = priors.get(formatName(stop.object));
    if (prior === undefined || prior.metadata.uid === stop.object.metadata.uid) return [];
    if (!wasStop) return isStopped(prior) && stop.isNeeded ? [stop] : [];
    return isStopped(prior) ? [] : planResume(stop, numberOr(specOf(prior).replicas, 1));
  });
}

/** @param result that of the undo of the recorded objects */
export async function restoreRecreated(
  result: AttemptResult,
  documents: readonly PriorDocument[],
  attempt: Attempt,
): Promise<AttemptResult> {
  const { operation, switch: followed } = attempt.action.workloads ?? {};
  const isDone = result.kind === 'succeeded' || result.kind === 'skipped';
  // Git decides about the workloads that follow a switch.
  if (!isDone || documents.length === 0 || followed || attempt.task.forward?.ranIn !== undefined)
    return result;
  const session = openSession(attempt, { covered: [] });
  try {
    const changes = planRestore(await session.read(), documents, operation === 'Stop');
    if (changes.length === 0) return result;
    const note = `also restored what has been deployed again: ${formatNames(changes.map(({ object }) => formatName(object)))}`;
    const message = [result.message, note].filter(Boolean).join('; ');
    return (
      (await session.write(changes)) ?? {
        ...(result.kind === 'succeeded' && result),
        kind: 'succeeded',
        message,
      }
    );
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Done');
  }
}
