/** The fallback of an application's Emergency run: it suspends the syncers that would undo it, and nothing resumes them (S19.6). */
import { parseJson } from '../../../api/core/json.js';
import { joinPointer, splitPointer } from '../../../api/core/documents/json-pointer.js';
import { keyOf } from '../../../kube/client.js';
import { isRetryable, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { retryOnConflict } from '../../../kube/retry-on-conflict.js';
import type { Attempt } from '../attempt/handler.js';
import { nestValue, toIndexedPath, withResumingParents } from './contests.js';
import type { Contest, ContestOptions, Field } from './contests.js';
import { readList } from './ignore-rules.js';
import { describeContest } from './lines.js';
import { CONTESTED_ANNOTATION, findSuspension, isActive, isSuspendedByDrover, isVisible } from './syncers.js';
import type { VisibleSyncer } from './syncers.js';

/** Far below the limit for all annotations of an object. The lines for Git cover a kind with one of its objects. */
const MAX_RECORDED_FIELDS = 500;
/** All applications of a site may share a syncer, and fail over at once. */
const WRITE_TRIES = 20;

type RecordedField = [
  apiVersion: string,
  kind: string,
  namespace: string | null,
  name: string,
  pointer: string,
];

/** The fields for which Drover has suspended a syncer. The run has taken their ownership, so nothing else shows them. */
export function listRecordedFields({ object }: VisibleSyncer): Field[] {
  const entries = readList<unknown>(parseJson(object.metadata.annotations?.[CONTESTED_ANNOTATION] ?? ''));
  return entries
    .filter((entry): entry is RecordedField => Array.isArray(entry) && typeof entry[4] === 'string')
    .map(([apiVersion, kind, namespace, name, pointer]) => ({
      object: { apiVersion, kind, metadata: { namespace: namespace ?? undefined, name } },
      path: splitPointer(pointer),
    }));
}

function recordFields(fields: readonly Field[]): string {
  const entries = fields.map((field) => {
    const { apiVersion, kind, metadata } = field.object;
    return JSON.stringify([
      apiVersion,
      kind,
      metadata.namespace,
      metadata.name,
      joinPointer(toIndexedPath(field)),
    ]);
  });
  return `[${[...new Set(entries)].slice(-MAX_RECORDED_FIELDS).join(',')}]`;
}

/** @returns undefined if there is nothing to write */
function buildSuspension(syncer: VisibleSyncer, fields: readonly Field[]): Partial<KubeObject> | undefined {
  const { kind, object } = syncer;
  const { name, resourceVersion } = object.metadata;
  // An ApplicationSet cannot be suspended, but it can leave one field of one Application alone.
  if (kind === 'ApplicationSet') {
    const rules = fields.map((field) => ({
      name: field.object.metadata.name,
      jsonPointers: [joinPointer(field.path)],
    }));
    const ignoreApplicationDifferences = [
      ...readList(object, 'spec', 'ignoreApplicationDifferences'),
      ...rules,
    ];
    return { metadata: { name, resourceVersion }, spec: { ignoreApplicationDifferences } };
  }
  const isOurs = isSuspendedByDrover(syncer);
  if (!isActive(syncer) && !isOurs) return undefined;
  const { path, value } = findSuspension(kind);
  const recorded = recordFields([...(isOurs ? listRecordedFields(syncer) : []), ...fields]);
  return {
    ...nestValue(path, value),
    metadata: { name, resourceVersion, annotations: { [CONTESTED_ANNOTATION]: recorded } },
  };
}

export interface Suspensions {
  /** For the step's message. */
  notes: string[];
  /** Why a syncer may still undo the step. */
  failures: string[];
}

/** @throws KubeError if the cluster does not answer */
export async function suspendSyncers(
  contests: readonly Contest[],
  options: ContestOptions,
  attempt: Attempt,
): Promise<Suspensions> {
  const result: Suspensions = { notes: [], failures: [] };
  for (const own of contests) {
    // A team that syncs by hand keeps doing so.
    const isHeld = !isActive(own.syncer) && isVisible(own.syncer) && !isSuspendedByDrover(own.syncer);
    if (isHeld && own.syncer.kind === 'Application') continue;
    for (const contest of await withResumingParents(own, options)) {
      const cause = await suspend(contest, attempt);
      if (cause !== undefined)
        result.failures.push(`${describeContest(contest)}, and cannot be suspended: ${cause}`);
      else if (isActive(contest.syncer))
        result.notes.push(`${describeContest(contest)}, so it is suspended until you resume it`);
    }
  }
  return result;
}

/** @returns why it is not possible */
async function suspend({ syncer, fields }: Contest, attempt: Attempt): Promise<string | undefined> {
  const { kube, manager, signal } = attempt;
  if (!isVisible(syncer)) return 'it is in another cluster, or the account may not read it';
  const key = keyOf(syncer.object);
  const write = async (): Promise<void> => {
    const object = await kube.get(key, { signal });
    const patch = object && buildSuspension({ ...syncer, object }, fields);
    if (patch === undefined) return;
    attempt.beforeEffect();
    await kube.patch(key, patch, { kind: 'merge', fieldManager: manager, signal });
    attempt.renewLimit?.();
  };
  try {
    await retryOnConflict(write, { tries: WRITE_TRIES });
    return undefined;
  } catch (error) {
    // A webhook or a conflict must not keep an Emergency run from its own writes.
    if (!(error instanceof KubeError) || (isRetryable(error) && error.code !== 409 && error.code !== 500))
      throw error;
    return error.message;
  }
}
