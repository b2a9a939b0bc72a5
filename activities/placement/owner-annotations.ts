import { RAMEN_ANNOTATIONS } from '../../api/placement/names.js';

/**
 * Annotations that identify the DRPlacementControl that owns a hub object. Watch handlers use them to enqueue the owner
 * (P1.5).
 */
export const drpcOwnerAnnotations = ({
  namespace,
  name,
}: {
  namespace: string;
  name: string;
}): Record<string, string> => ({
  [RAMEN_ANNOTATIONS.drpcName]: name,
  [RAMEN_ANNOTATIONS.drpcNamespace]: namespace,
});
