/**
 * Admission review for migrations. The webhook fails open, so the bridge repeats these checks before starting a run.
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { RECORD_ANNOTATIONS } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { firstFive, isPending, namesWhere } from '../../api/migration/stages.js';
import { validateMigration } from '../../api/migration/validate.js';
import {
  allowed,
  annotationPatch,
  refusedBy,
  responseTo,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/review.js';
import type { KindReview } from '../core/row.js';
import type { MigrationDeps } from './deps.js';
import { loadResults } from './result-map.js';
import { hasEnded } from './state.js';

export function createMigrationReview({ config, kube }: Pick<MigrationDeps, 'config' | 'kube'>): KindReview {
  const served = config['migration-namespaces'];
  return {
    async validate(request) {
      const [migration, old] = [request.object, request.oldObject] as (Migration | undefined)[];
      if (migration === undefined) {
        const open =
          old !== undefined && served.includes(request.namespace) && hasEnded(old)
            ? namesWhere(await loadResults(kube, old), isPending)
            : [];
        return allowed(
          open.length === 0
            ? []
            : [
                `deleting the migration undoes nothing, and work is still pending for ${firstFive(open)}; see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`,
              ],
        );
      }
      if (!served.includes(request.namespace))
        return allowed([`Drover serves migrations only in ${served.join(', ')}; this one will not start`]);
      const phase = old?.status?.phase ?? 'Pending';
      if (phase !== 'Pending' && canonicalJson(old?.spec) !== canonicalJson(migration.spec))
        return refusedBy({
          reason: 'ResourceInvalid',
          message: `spec: cannot be changed once the migration is ${phase}; create a new migration`,
        });
      return responseTo(validateMigration(migration.spec));
    },
    stamp,
  };
}

function stamp({ object, oldObject, user }: ReviewRequest): ReviewResponse {
  if (object === undefined) return allowed();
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
    ? allowed()
    : refusedBy({
        reason: 'Forbidden',
        message: `annotation ${changed} is managed by Drover and cannot be changed`,
      });
}
