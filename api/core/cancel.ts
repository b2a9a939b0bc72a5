import { ANNOTATIONS } from './group.js';

/**
 * The kind of cancel that an object's cancel annotation requests. `cancel`: stop the run gracefully. `force`:
 * also stop a rollback. `terminate`: terminate a run whose workflow code cannot make progress. `temporalLost`: the
 * Temporal service that hosts the run is permanently gone; if that is the connected one, this is an ordinary cancel.
 */
export type CancelKind = 'cancel' | 'force' | 'terminate' | 'temporalLost';

/** The annotation value for each kind of cancel. */
export const CANCEL_VALUES = {
  cancel: 'true',
  force: 'force',
  terminate: 'terminate',
  temporalLost: 'temporal-lost',
} as const satisfies Record<CancelKind, string>;

/** Returns the requested kind of cancel, or undefined if the annotation is absent or has an unknown value. */
export function parseCancelAnnotation(
  annotations: Readonly<Record<string, string>> | undefined,
): CancelKind | undefined {
  switch (annotations?.[ANNOTATIONS.cancel]) {
    case CANCEL_VALUES.cancel:
      return 'cancel';
    case CANCEL_VALUES.force:
      return 'force';
    case CANCEL_VALUES.terminate:
      return 'terminate';
    case CANCEL_VALUES.temporalLost:
      return 'temporalLost';
    default:
      return undefined;
  }
}

/** The annotations that request a cancel. An empty reason replaces that of an earlier request. */
export const buildCancelAnnotations = (kind: CancelKind, reason = ''): Record<string, string> => ({
  [ANNOTATIONS.cancel]: CANCEL_VALUES[kind],
  ...((reason !== '' || kind !== 'cancel') && { [ANNOTATIONS.cancelReason]: reason }),
});

/** A cancel works without admission, so the stamp repeats what its user asked for. A plain cancel has none. */
export function buildCancelStamp(annotations: Readonly<Record<string, string>> = {}): string | undefined {
  const [kind, reason = ''] = [parseCancelAnnotation(annotations), annotations[ANNOTATIONS.cancelReason]];
  return kind === 'force' || (kind !== undefined && reason !== '') ? `${kind} ${reason}` : undefined;
}
