import { ANNOTATIONS } from './group.js';

/**
 * The kind of cancel that an object's cancel annotation requests. `cancel`: stop the run gracefully. `terminate`:
 * terminate a run whose workflow code cannot make progress. `temporalLost`: the Temporal service that hosts the run is
 * permanently gone; if that service is the connected one, this is an ordinary cancel.
 */
export type CancelKind = 'cancel' | 'terminate' | 'temporalLost';

/** The annotation value for each kind of cancel. */
export const CANCEL_VALUES = {
  cancel: 'true',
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
    case CANCEL_VALUES.terminate:
      return 'terminate';
    case CANCEL_VALUES.temporalLost:
      return 'temporalLost';
    default:
      return undefined;
  }
}
