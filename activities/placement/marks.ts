import { RAMEN_ANNOTATIONS } from '../../api/placement/names.js';

/** Annotations that say whose a hub object is: by them changes wake (P1.5). */
export const markOf = ({ namespace, name }: { namespace: string; name: string }): Record<string, string> => ({
  [RAMEN_ANNOTATIONS.drpcName]: name,
  [RAMEN_ANNOTATIONS.drpcNamespace]: namespace,
});
