/** Inspects the target cluster of a restore: what it already contains, and whether it can accept the objects. */
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { TRIGGER_KIND_NAME } from '../../../../api/plan/triggers/names.js';
import type { KubeClient } from '../../../../kube/client.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listPages } from '../../../../kube/pages.js';
import type { Archive } from './archive.js';

/** The result of comparing an archive with the target cluster. */
export interface ArchiveComparison {
  cluster: { uid: string; id: string };
  /** One row for each kind that has objects in the archive or the cluster. */
  rows: KindCounts[];
  /** Namespaces that archived objects need but the cluster does not have. */
  missingNamespaces: string[];
  /** Archived kinds that the cluster does not serve in the archived version. */
  missingKinds: string[];
}

export interface KindCounts {
  kind: KindDescriptor;
  inArchive: number;
  /** Number of objects in the cluster. `both` counts those that are also in the archive, by name. */
  inCluster: number;
  both: number;
}

/** Compares the archive with the cluster by object name. Only metadata is read from the cluster. */
export async function compareArchiveWithCluster(
  kube: KubeClient,
  archive: Archive,
  options: { kinds: readonly KindDescriptor[]; onProgress: (text: () => string) => void },
): Promise<ArchiveComparison> {
  const { kinds, onProgress } = options;
  const uid = await readClusterUid(kube);
  const namespaces = new Set<string>();
  const rows: KindCounts[] = [];
  const missingKinds: string[] = [];
  for (const kind of kinds) {
    const existing = await listObjectNames(kube, kind);
    if (existing === undefined) {
      if (archive.count(kind.plural) > 0) missingKinds.push(`${kind.plural}.${kind.group}/${kind.version}`);
      continue;
    }
    let both = 0;
    let compared = 0;
    for await (const { metadata } of archive.objects(kind.plural)) {
      compared += 1;
      onProgress(() => `${kind.plural}: ${compared} of ${archive.count(kind.plural)} compared`);
      if (metadata.namespace !== undefined) namespaces.add(metadata.namespace);
      if (existing.has(namespacedName(metadata))) both += 1;
    }
    rows.push({ kind, inArchive: archive.count(kind.plural), inCluster: existing.size, both });
  }
  const present = await Promise.all(
    [...namespaces].map(async (name) => ({
      name,
      there: (await kube.get({ apiVersion: 'v1', kind: 'Namespace', name })) !== undefined,
    })),
  );
  return {
    cluster: { uid, id: clusterId(uid) },
    rows: rows.filter(({ inArchive, inCluster }) => inArchive + inCluster > 0),
    missingNamespaces: present.flatMap(({ name, there }) => (there ? [] : [name])),
    missingKinds,
  };
}

const namespacedName = ({ namespace = '', name }: { namespace?: string; name: string }): string =>
  `${namespace}/${name}`;

/** Returns undefined if the cluster does not serve the kind. */
async function listObjectNames(
  kube: KubeClient,
  { group, version, kind }: KindDescriptor,
): Promise<Set<string> | undefined> {
  const names = new Set<string>();
  try {
    const pages = listPages<KubeObject>(
      kube,
      { apiVersion: `${group}/${version}`, kind },
      { metadataOnly: true },
    );
    for await (const { items } of pages)
      for (const { metadata } of items) names.add(namespacedName(metadata));
  } catch (error) {
    if (error instanceof KubeError && (error.reason === 'KindNotFound' || error.code === 404))
      return undefined;
    throw error;
  }
  return names;
}

export const warnAboutRestoredTriggers = (archive: Pick<Archive, 'count'>): Warning[] =>
  archive.count(TRIGGER_KIND_NAME.plural) === 0
    ? []
    : [
        asWarning(
          'TriggersSuspended',
          'triggers are restored suspended: once their originals no longer fire, set spec.suspend to false as the user that each should act as',
        ),
      ];
