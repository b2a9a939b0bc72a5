import { cutText, printable } from '../../api/core/text.js';
import type { RunPin } from '../../api/terraform/run-pin.js';

const MAX_DESCRIPTION = 1000;

/** Returns the requester's description of a run, truncated and without terminal control characters. */
export const sanitizeRunDescription = ({ about }: Pick<RunPin, 'about'>): string =>
  cutText(printable(about?.description ?? ''), MAX_DESCRIPTION, '…');
