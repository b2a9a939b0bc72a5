/** The Recipe of a DRPlacementControl (P18.6, P18.7). Pure. */
import type { DRPlacementControl, KubeObjectProtection } from './types.js';

/** The parameters with which `vm-recipe` selects virtual machines and their objects. */
const VM_SELECTORS = ['PROTECTED_VMS', 'K8S_RESOURCE_SELECTOR', 'PVC_RESOURCE_SELECTOR'];

/** `vm-recipe` of the ops namespace is built into Ramen's operator, and is no object. */
const isVmRecipe = (
  protection: KubeObjectProtection | undefined,
  opsNamespace: string | undefined,
): boolean => protection?.recipeRef?.name === 'vm-recipe' && protection.recipeRef.namespace === opsNamespace;

/** Whether two applications protect different virtual machines, so that they can share a namespace. */
export const protectSeparateVms = (
  a: KubeObjectProtection | undefined,
  b: KubeObjectProtection | undefined,
  opsNamespace: string,
): boolean =>
  isVmRecipe(a, opsNamespace) &&
  isVmRecipe(b, opsNamespace) &&
  VM_SELECTORS.every(
    (key) => !(a?.recipeParameters?.[key] ?? []).some((value) => b?.recipeParameters?.[key]?.includes(value)),
  );

/** The Recipe object that both clusters need, if any. */
export function recipeObjectOf(
  { spec: { kubeObjectProtection } }: DRPlacementControl,
  { vrgNamespace, opsNamespace }: { vrgNamespace: string; opsNamespace: string | undefined },
): { namespace: string; name: string } | undefined {
  const { name, namespace } = kubeObjectProtection?.recipeRef ?? {};
  return !name || isVmRecipe(kubeObjectProtection, opsNamespace)
    ? undefined
    : { namespace: namespace || vrgNamespace, name };
}

/** Whether the peer needs copies of objects from the primary cluster. */
export const needsPeerCopies = ({ spec }: DRPlacementControl): boolean =>
  (spec.protectedNamespaces ?? []).length > 0 || Boolean(spec.kubeObjectProtection?.recipeRef?.name);
