/** The order in which applications move when many are requested at once (P11.4). Pure. */
import { PLACEMENT_ANNOTATIONS } from './names.js';
import type { DRPlacementControl } from './types.js';

const WHOLE_NUMBER = /^-?\d{1,10}$/;

const textOf = ({ metadata }: DRPlacementControl): string =>
  metadata.annotations?.[PLACEMENT_ANNOTATIONS.priority] ?? '0';

/** A higher priority moves first. A typing error must not keep an application from moving, so it counts as 0. */
export const priorityOf = (control: DRPlacementControl): number =>
  WHOLE_NUMBER.test(textOf(control)) ? Number(textOf(control)) : 0;

export function describeBadPriority(control: DRPlacementControl): string | undefined {
  const text = textOf(control);
  if (WHOLE_NUMBER.test(text)) return undefined;
  return `annotation ${PLACEMENT_ANNOTATIONS.priority} is ${JSON.stringify(text.slice(0, 80))}, which counts as 0; allowed: a whole number of up to ten digits`;
}
