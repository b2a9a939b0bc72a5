/**
 * Admission review for migrations. The webhook fails open, so the bridge repeats these checks before starting a run.
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { RECORD_ANNOTATIONS } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { formatFirstFive, hasPendingWork, clusterNamesWhere } from '../../api/migration/stages.js';
import { validateMigration } from '../../api/migration/validate.js';
import {
  allowedResponse,
  annotationPatch,
  forbiddenResponse,
  responseForProblems,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/review.js';
import type { KindReview } from '../core/controller.js';
import type { MigrationControllerDeps } from './deps.js';
import { loadClusterResults } from './result-map.js';
import { hasMigrationEnded } from './state.js';

export function createMigrationReview({
  config,
  kube,
}: Pick<MigrationControllerDeps, 'config' | 'kube'>): KindReview {
  const served = config['migration-namespaces'];
  return {
    async validate(request) {
      const [migration, old] = [request.object, request.oldObject] as (Migration | undefined)[];
      if (migration === undefined) {
        const pending =
          old !== undefined && served.includes(request.namespace) && hasMigrationEnded(old)
            ? clusterNamesWhere(await loadClusterResults(kube, old), hasPendingWork)
            : [];
        return allowedResponse(
          pending.length === 0
            ? []
            : [
                `deleting the migration undoes nothing, and work is still pending for ${formatFirstFive(pending)}; see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`,
              ],
        );
      }
      if (!served.includes(request.namespace))
        return allowedResponse([
          `Drover serves migrations only in ${served.join(', ')}; this one will not start`,
        ]);
      const phase = old?.status?.phase ?? 'Pending';
      if (phase !== 'Pending' && canonicalJson(old?.spec) !== canonicalJson(migration.spec))
        return forbiddenResponse({
          reason: 'ResourceInvalid',
          message: `spec: cannot be changed once the migration is ${phase}; create a new migration`,
        });
      return responseForProblems(validateMigration(migration.spec));
    },
    stamp,
  };
}

function stamp({ object, oldObject, user }: ReviewRequest): ReviewResponse {
  if (object === undefined) return allowedResponse();
  if (oldObject === undefined)
    return {
      allowed: true,
      warnings: [],
      patch: annotationPatch(object, { [ANNOTATIONS.requestedBy]: user }),
    };
  const changed = [...RECORD_ANNOTATIONS, ANNOTATIONS.requestedBy].find(
    (key) => object.metadata.annotations?.[key] !== oldObject.metadata.annotations?.[key],
  );
  return changed === undefined
    ? allowedResponse()
    : forbiddenResponse({
        reason: 'Forbidden',
        message: `annotation ${changed} is managed by Drover and cannot be changed`,
      });
}
