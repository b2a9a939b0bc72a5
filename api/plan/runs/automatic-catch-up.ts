/** How the catch-ups that the bridge creates are named and recognized (S9.20). */
import { ANNOTATIONS } from '../../core/group.js';
import { shortenDnsLabel } from '../naming.js';
import type { DRPlanExecution } from '../types.js';

/** The requester in the audit trail. Admission lets no other client set it. */
export const CATCH_UP_USER = 'system:drover:catch-up';

/** For one chain, which leaves most of its length to users. */
export const MAX_AUTOMATIC_CATCH_UPS = 5;

/** A name of 63 characters is also a valid label value. */
const MAX_PREFIX_LENGTH = 46;

export const isAutomaticCatchUp = ({ metadata }: Pick<DRPlanExecution, 'metadata'>): boolean =>
  metadata.annotations?.[ANNOTATIONS.requestedBy] === CATCH_UP_USER;

/** In the order of their use. They are the same for every part of a chain, so two bridges create one execution. */
export function listCatchUpNames({ metadata, status }: DRPlanExecution): string[] {
  const { name, uid = '' } = status?.continues?.parts[0] ?? metadata;
  return Array.from(
    { length: MAX_AUTOMATIC_CATCH_UPS },
    (_, index) => `${shortenDnsLabel(name, MAX_PREFIX_LENGTH)}-catch-up-${index + 1}-${uid.slice(0, 5)}`,
  );
}
