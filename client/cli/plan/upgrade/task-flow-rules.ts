/** The new rules for the objects of the OceanBase operator, which the CLI knows only by their stored fields. */
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound, isNotFound } from '../../../../kube/error.js';
import { listAll } from '../../core/list-all.js';
import type { AffectedObjects } from './new-rules.js';

const GROUP = 'oceanbase.oceanbase.com';
const KINDS = ['OBCluster', 'OBTenant', 'OBTenantBackupPolicy'];

interface StoredFlowObject {
  kind: string;
  metadata: { name: string; namespace?: string; annotations?: Record<string, string> };
  spec?: {
    forceDelete?: boolean;
    source?: { restore?: { replayEnabled?: boolean; until?: { unlimited?: boolean } } };
  };
  status?: {
    tenantRole?: string;
    supersededBy?: string;
    credentials?: { root?: string };
    edits?: { ignored?: string[] };
  };
}

const annotationOf = ({ metadata }: StoredFlowObject, name: string): string | undefined =>
  metadata.annotations?.[`${GROUP}/${name}`];

const RULES: readonly (Omit<AffectedObjects, 'objects'> & {
  affects: (object: StoredFlowObject) => boolean;
})[] = [
  {
    id: 'protected-primaries',
    step: `deleting a primary, its cluster or its namespace is now refused; where a script or a revert should do that, first set the annotation ${GROUP}/ignore-deletion to "false" on the OBTenant, which also replaces removing that annotation`,
    affects: (object) =>
      object.status?.tenantRole === 'PRIMARY' && annotationOf(object, 'ignore-deletion') !== 'false',
  },
  {
    id: 'recycle-bin',
    step: 'a deleted tenant now goes to the recycle bin, where it keeps its pools until you purge it; to free them at once, set forceDelete: true',
    affects: ({ kind, spec }) => kind === 'OBTenant' && spec?.forceDelete !== true,
  },
  {
    id: 'fenced-primaries',
    step: `a superseded primary now becomes read-only; if it is still in use, first annotate the OBTenant in its status.supersededBy with ${GROUP}/independent=true`,
    affects: ({ status }) => status?.tenantRole === 'PRIMARY' && Boolean(status.supersededBy),
  },
  {
    id: 'empty-root-password',
    step: 'a primary whose root has an empty password is no longer Ready; give its clients a password, and name its Secret in spec.credentials.root',
    affects: ({ status }) => status?.tenantRole === 'PRIMARY' && !status.credentials?.root,
  },
  {
    id: 'standbys-without-replay',
    step: 'a restored standby that follows no primary is no longer Ready; set spec.source.restore.replayEnabled to true, or to false to keep its state',
    affects: ({ spec: { source: { restore } = {} } = {}, status }) =>
      status?.tenantRole === 'STANDBY' &&
      restore?.until?.unlimited === true &&
      restore.replayEnabled === undefined,
  },
  {
    id: 'cluster-defaults',
    step: 'only new clusters get a PodDisruptionBudget, and the mode service by default; to add the budget, run "drover flow reset obcluster/NAME --to bootstrapped" after the upgrade, and to change the mode, switch over to a new cluster',
    affects: ({ kind }) => kind === 'OBCluster',
  },
  {
    id: 'ignored-credentials',
    step: 'an object with a credential that is not in effect is no longer Ready; follow its condition EditIgnored',
    affects: ({ status }) =>
      status?.edits?.ignored?.some((one) => /^\S*(credentials|Secret)/.test(one)) === true,
  },
];

export const matchFlowRules = (stored: readonly StoredFlowObject[]): AffectedObjects[] =>
  RULES.flatMap(({ id, step, affects }) => {
    const objects = stored
      .filter(affects)
      .map(({ kind, metadata: { namespace, name } }) => ({ kind, namespace, name }));
    return objects.length === 0 ? [] : [{ id, step, objects }];
  });

/** The operator is optional, so a kind that is missing or that the user may not list fails no check. */
export async function findAffectedFlowObjects(kube: KubeClient): Promise<AffectedObjects[]> {
  const lists = KINDS.map((kind) =>
    listAll<StoredFlowObject>(kube, { apiVersion: `${GROUP}/v1alpha1`, kind }, undefined).catch(
      (error: unknown) => {
        if (isKindNotFound(error) || isNotFound(error) || isForbidden(error)) return [];
        throw error;
      },
    ),
  );
  return matchFlowRules((await Promise.all(lists)).flat());
}
