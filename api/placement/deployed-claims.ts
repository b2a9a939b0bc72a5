/**
 * The claims that an application's GitOps tool deploys, and so deletes when the application leaves a cluster (P18.11). A
 * VRG reports only those that it protects, but these tools list their resources on the hub.
 */
import { declaresNoData, vrgNamespaceOf } from './control.js';
import { objectsInList } from './managed-objects.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import { usesPlacement, type ApplicationSet } from './application-sets.js';
import type { DRPlacementControl, VolumeReplicationGroup } from './types.js';

interface Resource {
  kind?: string;
  name?: string;
  namespace?: string;
}

/** The fields of the kinds below. */
export interface GitOpsObject extends Pick<ApplicationSet, 'metadata'> {
  metadata: { name: string; ownerReferences?: { kind: string; name: string }[] };
  spec?: ApplicationSet['spec'] & { placement?: { placementRef?: { name?: string } } };
  status?: { resources?: Resource[] };
  statuses?: { resources?: Resource[] };
  resources?: Resource[];
}

/** Lists a kind in the namespace of the Placement. It returns nothing for a kind that is missing or forbidden. */
export type ListGitOpsObjects = (type: {
  apiVersion: string;
  kind: string;
}) => Promise<readonly GitOpsObject[]>;

const ARGO = 'argoproj.io/v1alpha1';
const OCM_APPS = 'apps.open-cluster-management.io';

const namesOf = (objects: readonly GitOpsObject[]): string[] => objects.map(({ metadata }) => metadata.name);

/** In the push model, the Applications list the resources. In the pull model, a report does. */
async function listArgoResources(list: ListGitOpsObjects, placement: string): Promise<Resource[]> {
  const all = await list({ apiVersion: ARGO, kind: 'ApplicationSet' });
  const sets = namesOf(
    all.filter(({ spec }) => objectsInList(spec?.generators).some((one) => usesPlacement(one, placement))),
  );
  if (sets.length === 0) return [];
  const [applications, reports] = await Promise.all([
    list({ apiVersion: ARGO, kind: 'Application' }),
    list({ apiVersion: `${OCM_APPS}/v1alpha1`, kind: 'MulticlusterApplicationSetReport' }),
  ]);
  return [
    ...applications.filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ name }) => sets.includes(name)),
    ),
    ...reports.filter(({ metadata }) => sets.includes(metadata.name)),
  ].flatMap(({ status, statuses }) => objectsInList((statuses ?? status)?.resources));
}

async function listSubscriptionResources(list: ListGitOpsObjects, placement: string): Promise<Resource[]> {
  const all = await list({ apiVersion: `${OCM_APPS}/v1`, kind: 'Subscription' });
  const subscriptions = namesOf(all.filter(({ spec }) => spec?.placement?.placementRef?.name === placement));
  if (subscriptions.length === 0) return [];
  const reports = await list({ apiVersion: `${OCM_APPS}/v1alpha1`, kind: 'SubscriptionReport' });
  return reports
    .filter(({ metadata }) => subscriptions.includes(metadata.name))
    .flatMap(({ resources }) => objectsInList(resources));
}

/** As `namespace/name`. */
export async function listDeployedClaims(
  list: ListGitOpsObjects,
  control: DRPlacementControl,
): Promise<string[]> {
  const placement = control.spec.placementRef.name ?? '';
  const resources = await Promise.all([
    listArgoResources(list, placement),
    listSubscriptionResources(list, placement),
  ]);
  const claims = resources.flat().filter(({ kind }) => kind === 'PersistentVolumeClaim');
  return [
    ...new Set(claims.map(({ namespace, name }) => `${namespace || vrgNamespaceOf(control)}/${name}`)),
  ].sort();
}

/** The claims that `D/no-data` lists, as `namespace/name`. */
export const listExpendableClaims = (control: DRPlacementControl): string[] | undefined =>
  control.metadata.annotations?.[PLACEMENT_ANNOTATIONS.noData]
    ?.split(',')
    .map((name) => (name.includes('/') ? name.trim() : `${vrgNamespaceOf(control)}/${name.trim()}`));

/** Those of the deployed claims that a primary does not protect, and that the application has not given up. */
export function findUnprotectedClaims(
  deployed: readonly string[],
  control: DRPlacementControl,
  { status }: Pick<VolumeReplicationGroup, 'status'>,
): string[] {
  if (declaresNoData(control)) return [];
  const covered = [
    ...objectsInList(status?.protectedPVCs).map(
      ({ namespace, name }) => `${namespace || vrgNamespaceOf(control)}/${name}`,
    ),
    ...(listExpendableClaims(control) ?? []),
  ];
  return deployed.filter((claim) => !covered.includes(claim));
}
