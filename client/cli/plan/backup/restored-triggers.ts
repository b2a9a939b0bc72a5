/** A restored trigger is suspended, because its original may still be firing on another hub (O11.5). */
import { TRIGGER_KIND_NAME } from '../../../../api/plan/triggers/names.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Archive } from './archive.js';

/** Returns an object of any other kind unchanged. */
export const suspendIfTrigger = (object: KubeObject): KubeObject =>
  object.kind === TRIGGER_KIND_NAME.kind
    ? { ...object, spec: { ...(object.spec as object), suspend: true } }
    : object;

export const warnAboutRestoredTriggers = (archive: Pick<Archive, 'count'>): string[] =>
  archive.count(TRIGGER_KIND_NAME.plural) === 0
    ? []
    : [
        'triggers are restored suspended: once their originals no longer fire, set spec.suspend to false as the user that each should act as',
      ];
