/** The copy that stands for a deleted run, and the links to it (S5.68). Pure. */
import { ANNOTATIONS, API_VERSION, GROUP } from '../../../api/core/group.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import { nameCopyOf } from '../../../api/plan/runs/copy-name.js';
import { originOf } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import type { KubeMeta, KubeObject } from '../../../kube/object.js';
import { findExecutionInEffect } from '../lock/plan-state.js';
import type { CachedExecution } from '../types.js';

export interface UidLink {
  name: string;
  uid: string;
}

/** By the UID of the deleted execution. */
export type CopiesByUid = ReadonlyMap<string, UidLink>;

export const EXECUTION = { apiVersion: API_VERSION, kind: 'DRPlanExecution' } as const;

/** How long a copy waits for the deletion of its source, which another webhook may have refused. */
export const PENDING_COPY_MS = 300_000;

/** Links are updated within a second, so only the last few sources can still have any. */
const MAX_RECENT_SOURCES = 3;

const isLink = (value: unknown): value is UidLink =>
  isObject(value) && typeof value.name === 'string' && typeof value.uid === 'string';

/** The executions that a copy stands for, oldest first. The annotation counts only on an execution that has not run itself. */
export function listSources(run: CachedExecution): UidLink[] {
  const text = run.metadata.annotations?.[ANNOTATIONS.keptFor];
  if (text === undefined) return [];
  const isCopy = run.stub === undefined ? originOf(run) !== run.metadata.uid : run.stub.origin !== undefined;
  const links = parseJson(text);
  return isCopy && Array.isArray(links) ? links.filter(isLink) : [];
}

export const isKeptCopy = (run: CachedExecution): boolean => listSources(run).length > 0;

/** A copy is made before the deletion, and counts only after it. */
export function awaitsDeletion(executions: Pick<Informer, 'get'>, run: CachedExecution): boolean {
  const source = listSources(run).at(-1);
  return (
    source !== undefined && executions.get(run.metadata.namespace, source.name)?.metadata.uid === source.uid
  );
}

/** How long the reconcile of a new copy waits for its status. Without one, it would end as `RestoredCopy`. */
export function findCopyWait(run: CachedExecution, now: number): number | undefined {
  const left = Date.parse(run.metadata.creationTimestamp ?? '') + PENDING_COPY_MS - now;
  return run.status === undefined && isKeptCopy(run) && left > 0 ? left : undefined;
}

/** Labels and annotations of other tools are dropped, because those tools would prune the copy. */
export function buildCopy(
  run: DRPlanExecution,
  ownerReferences: KubeMeta['ownerReferences'],
  now: string,
): KubeObject {
  const { name, namespace, uid = '', labels, annotations } = run.metadata;
  const pickOwn = (entries: Record<string, string> = {}): Record<string, string> =>
    Object.fromEntries(Object.entries(entries).filter(([key]) => key.startsWith(`${GROUP}/`)));
  const { [ANNOTATIONS.heldFor]: _, ...kept } = pickOwn(annotations);
  const sources = [...listSources(run), { name, uid }];
  return {
    ...EXECUTION,
    metadata: {
      name: nameCopyOf(run.metadata),
      namespace,
      labels: pickOwn(labels),
      annotations: {
        ...kept,
        [ANNOTATIONS.stamp]: originOf(run),
        [ANNOTATIONS.keptFor]: JSON.stringify([
          ...sources.slice(0, 1),
          ...sources.slice(1).slice(-MAX_RECENT_SOURCES),
        ]),
        [ANNOTATIONS.used]: now,
      },
      ownerReferences,
    },
    spec: run.spec,
  };
}

/** Replaces the links to deleted executions with links to their copies, recursively. */
export function withLinksToCopies<T>(value: T, copies: CopiesByUid): T {
  if (Array.isArray(value)) return value.map((item: unknown) => withLinksToCopies(item, copies)) as T;
  if (!isObject(value)) return value;
  const entries = Object.entries(value).map(([key, item]): [string, unknown] => [
    key,
    key === 'revertOf' && typeof item === 'string'
      ? (copies.get(item)?.uid ?? item)
      : withLinksToCopies(item, copies),
  ]);
  return { ...Object.fromEntries(entries), ...(isLink(value) && copies.get(value.uid)) } as T;
}

/** A plan also names runs without a UID. */
export function relinkPlanStatus(status: DRPlanStatus, copies: CopiesByUid): DRPlanStatus {
  const { currentExecution, executionHistory = [], lastExecutionRef } = status;
  // A run that outlives its execution keeps its lock and its history entry until it has ended.
  const ended = new Map([...copies].filter(([uid]) => uid !== currentExecution?.uid));
  const next = withLinksToCopies(status, ended);
  const last = executionHistory.findIndex(({ phase }) => phase === 'Succeeded');
  if (lastExecutionRef !== undefined && executionHistory[last]?.name === lastExecutionRef)
    next.lastExecutionRef = next.executionHistory?.[last]?.name;
  const [before, after] = [status, next].map((one) => findExecutionInEffect(one)?.name);
  if (before === after) return next;
  const conditions = next.conditions?.map((one) => ({
    ...one,
    message: one.message.replace(`"${before}"`, `"${after}"`),
  }));
  return { ...next, conditions };
}
