/** Truncates a summary for the Web UI. The Temporal server rejects more than 400 bytes. */
import { truncateWithEllipsis } from '../../api/core/text.js';

export const truncateSummary = (text: string): string => truncateWithEllipsis(text, 100);
