/** Tells a real run which objects a drill created. They have the drill's status and data, so it replaces them (O4.10). */
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';

type OfRun = Pick<Attempt, 'task'>;

/** For the write that creates an object, or that takes the place of `replaced`. */
export function withDrillMark(
  object: KubeObject,
  { task: { run, direction } }: OfRun,
  replaced?: KubeObject,
): KubeObject {
  const creator = replaced === undefined ? run.uid : findCreatingDrill(replaced);
  if (run.fence === undefined || direction !== 'forward' || creator === undefined) return object;
  const annotations = { ...object.metadata.annotations, [ANNOTATIONS.createdByDrill]: creator };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Any drill counts, because each nested plan has its own. */
export function isLastWrittenByDrill({ metadata }: KubeObject): boolean {
  const drill = metadata.annotations?.[ANNOTATIONS.writtenByDrill];
  return drill !== undefined && metadata.labels?.[LABELS.execution] === drill;
}

/** The UID of the drill that created an object, unless a real run has written it last. */
export const findCreatingDrill = (object: KubeObject): string | undefined =>
  isLastWrittenByDrill(object) ? object.metadata.annotations?.[ANNOTATIONS.createdByDrill] : undefined;

export const isCreatedByDrill = (object: KubeObject, { task: { run, direction } }: OfRun): boolean =>
  direction === 'forward' && run.drills?.includes(findCreatingDrill(object) ?? '') === true;

/** Puts last what runs only once, so that it does not start on a drill's claim that the same manifest replaces. */
export function withJobsLast(objects: KubeObject[], { task }: OfRun): KubeObject[] {
  const runsOnce = ({ kind }: KubeObject): number => Number(kind === 'Job' || kind === 'Pod');
  return task.run.drills === undefined ? objects : objects.toSorted((a, b) => runsOnce(a) - runsOnce(b));
}
