/** Chooses how a Patch merges lists (S3.51). */
import { groupOf } from '../effects/targets.js';

export type PatchType = 'merge' | 'strategic';

/** Custom resources reject a strategic merge patch. Some have a group below k8s.io too, so the suffix does not tell. */
const BUILT_IN_GROUPS: ReadonlySet<string | undefined> = new Set([
  '',
  'apps',
  'autoscaling',
  'batch',
  'policy',
  ...[
    'admissionregistration',
    'apiextensions',
    'apiregistration',
    'certificates',
    'coordination',
    'discovery',
    'events',
    'flowcontrol.apiserver',
    'networking',
    'node',
    'rbac.authorization',
    'resource',
    'scheduling',
    'storage',
  ].map((name) => `${name}.k8s.io`),
]);

/** By default, a built-in kind is patched as `kubectl patch` does it. A Scale has no lists. */
export const resolvePatchType = (
  { patchType, subresource }: { patchType?: PatchType | undefined; subresource?: string | undefined },
  apiVersion: unknown,
): PatchType =>
  patchType ?? (subresource !== 'scale' && BUILT_IN_GROUPS.has(groupOf(apiVersion)) ? 'strategic' : 'merge');
