/** Stores `--reason` for requests that have no field for it (O12.5). */
import { CHANGE_CAUSE } from '../../../api/core/group.js';
import { oneLine } from './render/text.js';

/** Annotations for a merge patch. Without a reason, they remove the cause of an earlier request. */
export const buildChangeCause = (
  request: string,
  reason: string | undefined,
): Record<string, string | null> => ({
  [CHANGE_CAUSE]: reason === undefined ? null : `${request}: ${oneLine(reason)}`,
});

/** The annotations of a new object, or of a patch that must not touch anything else without need. */
export const buildOptionalChangeCause = (
  request: string,
  reason: string | undefined,
): Record<string, string> =>
  reason === undefined ? {} : { [CHANGE_CAUSE]: `${request}: ${oneLine(reason)}` };
