import { isKindNotFound } from '../../../../kube/error.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../../../api/core/duration.js';
import { isObject } from '../../../../api/core/json.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { isCrd } from '../../../../api/plan/undo/contents.js';
import type { Attempt } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { getObjectIfServed } from '../../objects/objects.js';
import type { ObjectEffect } from './object-effect.js';

/** Maximum wait. One API server takes less than a second, and multiple replicas take a few seconds. */
const SERVED_MS = 30_000;
/** An attempt stops this long before its deadline, so that it can still report what it was waiting for. */
const MARGIN_MS = 1500;
const POLL_MS = 100;

/**
 * After a CRD is written, waits until the API server serves its kind, because the next object or action may need it.
 *
 * @returns the task's result if the wait times out or the kind cannot be served; otherwise undefined
 */
export async function waitForCrdServed(
  task: ObjectTask,
  effect: ObjectEffect,
  attempt: Attempt,
): Promise<ObjectEffect | undefined> {
  if (effect.kind !== 'done' || effect.stored === null || !isCrd(task.object)) return undefined;
  const key = keyOf(task.object);
  const started = Date.now();
  const until = Math.min(started + SERVED_MS, attempt.deadline - MARGIN_MS);
  for (let left = servedKinds(effect.stored); ;) {
    left = await filterUnserved(left, attempt);
    if (left.length === 0) return undefined;
    const refusal = findNamesRejection(await getObjectIfServed(attempt.kube, key, attempt.signal));
    if (refusal !== undefined) {
      return {
        kind: 'failed',
        reason: 'NotServed',
        message: `${describeKey(key)} was written, but its kind cannot be served: ${refusal}; delete the CRD that uses the name, or choose a different name`,
        effect: 'Done',
      };
    }
    if (Date.now() >= until) {
      return {
        kind: 'retry',
        reason: 'NotServed',
        message: `${describeKey(key)} was written, but after ${formatDuration(Date.now() - started)} the API server does not serve ${left.map(({ apiVersion, kind }) => `${kind} of ${apiVersion}`).join(', ')}`,
        effect: 'Done',
      };
    }
    await sleep(POLL_MS, undefined, { signal: attempt.signal });
  }
}

interface Kind {
  apiVersion: string;
  kind: string;
  plural: string;
}

function servedKinds({ spec }: KubeObject): Kind[] {
  if (!isObject(spec) || !isObject(spec.names) || !Array.isArray(spec.versions)) return [];
  const { kind, plural } = spec.names;
  return (spec.versions as unknown[]).flatMap((version) =>
    isObject(version) && version.served === true
      ? [
          {
            apiVersion: `${String(spec.group)}/${String(version.name)}`,
            kind: String(kind),
            plural: String(plural),
          },
        ]
      : [],
  );
}

async function filterUnserved(kinds: Kind[], { kube }: Attempt): Promise<Kind[]> {
  const left: Kind[] = [];
  for (const one of kinds) {
    try {
      const served = await kube.resolve(one.apiVersion, one.kind, { refresh: true });
      // A different CRD may serve a kind with the same name.
      if (served.plural !== one.plural) left.push(one);
    } catch (error) {
      if (!isKindNotFound(error)) throw error;
      left.push(one);
    }
  }
  return left;
}

/** Returns the message of a CRD's NamesAccepted condition if it is False. */
function findNamesRejection(crd: KubeObject | undefined): string | undefined {
  const status = isObject(crd?.status) ? crd.status : {};
  const conditions = Array.isArray(status.conditions) ? (status.conditions as unknown[]) : [];
  const refused = conditions
    .filter(isObject)
    .find(({ type, status: is }) => type === 'NamesAccepted' && is === 'False');
  return refused === undefined ? undefined : String(refused.message);
}
