/** Tries what a takeover needs, without changing anything that lasts (S10.11). */
import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { restoreManagerOf, stripServerFields, suspendIfTrigger } from '../restorable.js';
import { TAKEOVER_CONCURRENCY } from './catalog.js';
import { describeObject } from './restore-definitions.js';
import type { Survey } from './survey.js';

/**
 * Submits what is restored before the site becomes active as a server-side dry run. Executions are left out, because
 * admission judges them by plans that may not exist yet.
 *
 * @returns the objects that the cluster rejects, each with the cause
 */
export async function findRejections(
  kube: KubeClient,
  { catalog, first }: Survey,
  { absent, newNamespaces }: { absent: readonly KubeObject[]; newNamespaces: readonly string[] },
): Promise<string[]> {
  const records = await catalog.readAll<KubeObject>([...first.snapshots, ...first.priorState]);
  const objects = [
    ...newNamespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
    ...[...absent.map(suspendIfTrigger), ...records].filter(
      ({ metadata }) => !newNamespaces.includes(metadata.namespace ?? ''),
    ),
  ];
  const rejections: string[] = [];
  await forEachWithLimit(objects, TAKEOVER_CONCURRENCY, async (object) => {
    try {
      await kube.create(stripServerFields(object), {
        dryRun: true,
        fieldManager: restoreManagerOf(object),
        fieldValidation: 'Strict',
      });
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      // The restore itself retries, and creates a missing namespace.
      if (error.code !== 404 && !isRetryable(error) && !isAlreadyExists(error))
        rejections.push(`${describeObject(object)}: ${errorMessage(error)}`);
    }
  });
  return rejections.sort();
}
