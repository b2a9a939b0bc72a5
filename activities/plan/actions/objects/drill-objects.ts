/** Tells a real run which objects a drill created. They have the drill's status and data, so it replaces them (O4.10). */
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';

type OfRun = Pick<Attempt, 'task'>;

/** For the write that creates an object. */
export function withDrillMark(object: KubeObject, { task: { run, direction } }: OfRun): KubeObject {
  if (run.fence === undefined || direction !== 'forward') return object;
  const annotations = { ...object.metadata.annotations, [ANNOTATIONS.createdByDrill]: run.uid };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Not if another run has written it since. */
export function isCreatedByDrill({ metadata }: KubeObject, { task: { run, direction } }: OfRun): boolean {
  const drill = metadata.annotations?.[ANNOTATIONS.createdByDrill] ?? '';
  return (
    direction === 'forward' &&
    run.drills?.includes(drill) === true &&
    metadata.labels?.[LABELS.execution] === drill
  );
}
