/** What the definition of an action shows about the objects that exist after it (O5.21). */
import type { Action } from '../types.js';

/** Stands for all kinds. */
export const ANY_KIND = '*';

/** These exist to create other objects, which the plan does not name. */
export const isDeployingKind = (kind = ''): boolean =>
  /^(Restore|HelmChart|HelmRelease|Kustomization|Application|ApplicationSet|Subscription|ManifestWork)$/.test(
    kind,
  );

export const isDeployingAction = ({ type, terraform, helmChart, subscription }: Action): boolean =>
  type === 'Terraform'
    ? terraform?.runType !== 'plan_only' && terraform?.isDestroy !== true
    : ['HelmChart', 'Subscription', 'Failover', 'Relocate'].includes(type ?? '') &&
      (helmChart ?? subscription)?.operation !== 'Delete';

/** The kinds that an action creates or waits for. It stands in for the objects of a step that has not been tried. */
export function listCreatedKinds(action: Action): string[] {
  const { resource, wait } = action;
  if (action.type === 'Plan' || isDeployingAction(action)) return [ANY_KIND];
  const creates =
    resource !== undefined &&
    resource.operation !== 'Patch' &&
    resource.operation !== 'Delete' &&
    (resource.subresource ?? resource.selector) === undefined;
  const kinds = creates
    ? [...resource.manifest.matchAll(/\bkind"?:\s*["']?(\w*)/g)].map(([, kind = '']) => kind)
    : [wait?.for?.kind].filter((kind) => kind !== undefined);
  return kinds.map((kind) => (/^\w+$/.test(kind) && !isDeployingKind(kind) ? kind : ANY_KIND));
}
