/**
 * Marks are the labels and annotations that let an action find the objects it created and distinguish them from others
 * (S3.7, S3.9).
 */
import { ANNOTATIONS, LABELS } from '../../../api/core/group.js';
import { labelValue, positionLabel } from '../../../api/plan/naming.js';
import type { KubeObject } from '../../../kube/object.js';
import { effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { Attempt } from '../attempt/handler.js';

/** The parts of an attempt that determine its marks. */
export type MarkSource = Pick<Attempt, 'key' | 'member'> & { task: Pick<Attempt['task'], 'run' | 'at'> };

/** Returns a copy of the object with the action's marks. */
export function withMarks(object: KubeObject, source: MarkSource): KubeObject {
  const { metadata } = object;
  const { member } = source;
  return {
    ...object,
    metadata: {
      ...metadata,
      labels: {
        ...metadata.labels,
        [LABELS.execution]: effectOwnerOf(source.task.run).uid,
        [LABELS.action]: positionLabel(source.task.at),
        ...(member !== undefined && { [LABELS.subscription]: labelValue(member.subscription) }),
      },
      annotations: {
        ...metadata.annotations,
        [ANNOTATIONS.key]: source.key,
        ...(source.task.run.fence !== undefined && { [ANNOTATIONS.writtenByDrill]: source.task.run.uid }),
        ...(member !== undefined && {
          [ANNOTATIONS.cluster]: member.cluster,
          [ANNOTATIONS.clusterId]: member.clusterId,
        }),
      },
    },
  };
}

const MARK_LABELS = [LABELS.execution, LABELS.action, LABELS.subscription] as const;
export const MARK_ANNOTATIONS = [
  ANNOTATIONS.key,
  ANNOTATIONS.cluster,
  ANNOTATIONS.clusterId,
  ANNOTATIONS.writtenByDrill,
] as const;

/** Removes all actions' marks, and any label or annotation map that becomes empty as a result. */
export function withoutMarks(object: KubeObject): KubeObject {
  const { labels, annotations } = object.metadata;
  return withMaps(object, without(labels, MARK_LABELS), without(annotations, MARK_ANNOTATIONS));
}

/** Copies another object's marks onto an unmarked object. */
export function withMarksOf(object: KubeObject, other: KubeObject): KubeObject {
  const { labels, annotations } = object.metadata;
  return withMaps(
    object,
    joined(labels, only(other.metadata.labels, MARK_LABELS)),
    joined(annotations, only(other.metadata.annotations, MARK_ANNOTATIONS)),
  );
}

type StringMap = Record<string, string> | undefined;

function withMaps(object: KubeObject, labels: StringMap, annotations: StringMap): KubeObject {
  const { labels: _l, annotations: _a, ...metadata } = object.metadata;
  return {
    ...object,
    metadata: {
      ...metadata,
      ...(labels !== undefined && { labels }),
      ...(annotations !== undefined && { annotations }),
    },
  };
}

const only = (map: StringMap, keys: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(map ?? {}).filter(([key]) => keys.includes(key)));

const joined = (map: StringMap, marks: Record<string, string>): StringMap =>
  Object.keys(marks).length === 0 ? map : { ...map, ...marks };

/**
 * Whether the action with this key created or last wrote the object, in any round. A definite failure of one document
 * starts a new round, but objects from the earlier round still belong to the action.
 */
export function isMarkedBy(object: Pick<KubeObject, 'metadata'>, key: string): boolean {
  const found = object.metadata.annotations?.[ANNOTATIONS.key];
  return found !== undefined && withoutRound(found) === withoutRound(key);
}

/** Whether some action has marked an object since it had its earlier state, and so has replaced any mark in between. */
export const isMarkedSince = (object: KubeObject, earlier: KubeObject | null | undefined): boolean =>
  object.metadata.annotations?.[ANNOTATIONS.key] !== earlier?.metadata.annotations?.[ANNOTATIONS.key];

const withoutRound = (key: string): string => key.slice(0, key.lastIndexOf('/'));

function without(map: StringMap, keys: readonly string[]): StringMap {
  if (map === undefined) return undefined;
  const kept = Object.entries(map).filter(([key]) => !keys.includes(key));
  return kept.length === 0 && Object.keys(map).length > 0 ? undefined : Object.fromEntries(kept);
}
