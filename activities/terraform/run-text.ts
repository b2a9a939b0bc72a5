import { cutText, printable } from '../../api/core/text.js';
import type { RunPin } from '../../api/terraform/run-pin.js';

const MAX_DESCRIPTION = 1000;

/** What a run is for, as whoever asked for it said: without what steers terminals, and cut. */
export const descriptionOf = ({ about }: Pick<RunPin, 'about'>): string =>
  cutText(printable(about?.description ?? ''), MAX_DESCRIPTION, '…');
