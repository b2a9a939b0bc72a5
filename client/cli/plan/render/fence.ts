import { printable } from '../../../../api/core/text.js';
import type { DrillFence } from '../../../../api/plan/types.js';

/** Lists what a fence allows, on one line. */
export function describeFence(fence: DrillFence): string {
  const parts = Object.entries(fence).flatMap(([field, entries]) =>
    entries.length === 0 ? [] : [`${field} ${entries.join(', ')}`],
  );
  return parts.length === 0 ? 'allows no writes' : printable(parts.join('; '));
}
