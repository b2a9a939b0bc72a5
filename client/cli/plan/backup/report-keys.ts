/** The key that signs reports, and the public keys without which restored reports cannot be verified (O7.3). */
import { REPORT_KEY_SECRET, REPORT_KEYS_CONFIG_MAP } from '../../../../api/plan/report/names.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isAlreadyExists } from '../../../../kube/error.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Archive } from './archive.js';
import { BACKUP_CATEGORIES } from './manifest.js';
import { stripServerFields } from '../../../../restore/restorable.js';

/** Empty until the bridge has signed its first report. */
export async function readReportKeys(kube: KubeClient, namespace: string): Promise<KubeObject[]> {
  const found = await Promise.all([
    kube.get({ apiVersion: 'v1', kind: 'ConfigMap', namespace, name: REPORT_KEYS_CONFIG_MAP }),
    kube.get({ apiVersion: 'v1', kind: 'Secret', namespace, name: REPORT_KEY_SECRET }),
  ]);
  return found.flatMap((object) => (object === undefined ? [] : stripServerFields(object)));
}

/** An installation that has a signing key keeps it, and gains the archive's public keys. */
export async function restoreReportKeys(
  kube: KubeClient,
  archive: Archive,
  namespace: string,
): Promise<string[]> {
  const notes: string[] = [];
  for await (const archived of archive.objects(BACKUP_CATEGORIES.reportKeys)) {
    const object = { ...archived, metadata: { ...archived.metadata, namespace } };
    notes.push(
      `report keys: ${await restoreKeyObject(kube, object)} ${object.kind} ${namespace}/${object.metadata.name}`,
    );
  }
  return notes;
}

/** @param options.signs whether the given signing key replaces this installation's, which may have been revoked since */
export async function restoreKeyObject(
  kube: KubeClient,
  object: KubeObject,
  { signs = false } = {},
): Promise<string> {
  try {
    await kube.create(object);
    return 'restored';
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
  if (object.kind === 'Secret' && !signs) return 'kept the existing';
  await kube.patch(keyOf(object), { data: object['data'] }, { kind: 'merge' });
  return 'added to';
}
