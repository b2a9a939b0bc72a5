/**
 * Admission review for migrations. The webhook fails open, so the bridge repeats these checks before starting a run.
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { asWarning } from '../../api/core/warning.js';
import { HUB_KINDS, type HubObject } from '../../api/migration/hub-kinds.js';
import { readHubLink } from '../../api/migration/hub-link.js';
import { findOpenRepair } from '../../api/migration/requests.js';
import { RECORD_ANNOTATIONS } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { readAcceptedRisks, validateMigration } from '../../api/migration/validate.js';
import { findHubKafkaUser } from '../../activities/migration/shared/kafka-users.js';
import {
  allowedResponse,
  annotationPatch,
  forbiddenResponse,
  responseForProblems,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/admission/review.js';
import type { KindReview } from '../core/controller.js';
import { describeWorkLeft, findDeletionRefusal } from './deletion.js';
import type { MigrationControllerDeps } from './deps.js';
import { hubPairOf, isDeletionForced, isMigrationLive } from './state.js';

export function createMigrationReview({
  config,
  kube,
}: Pick<MigrationControllerDeps, 'config' | 'kube'>): KindReview {
  const served = config['migration-namespaces'];
  return {
    async validate(request) {
      const [migration, old] = [request.object, request.oldObject] as (Migration | undefined)[];
      if (migration === undefined)
        return old !== undefined && served.includes(request.namespace)
          ? reviewDeletion(kube, old)
          : allowedResponse();
      if (!served.includes(request.namespace))
        return allowedResponse([
          asWarning(
            'NamespaceNotServed',
            `Drover serves migrations only in ${served.join(', ')}; this one will not start`,
          ),
        ]);
      const phase = old?.status?.phase ?? 'Pending';
      if (phase !== 'Pending' && canonicalJson(old?.spec) !== canonicalJson(migration.spec))
        return forbiddenResponse({
          reason: 'ResourceInvalid',
          message: `spec: cannot be changed once the migration is ${phase}; create a new migration`,
        });
      return responseForProblems(validateMigration(migration.spec, readAcceptedRisks(migration)));
    },
    stamp,
  };
}

async function reviewDeletion(
  kube: MigrationControllerDeps['kube'],
  migration: Migration,
): Promise<ReviewResponse> {
  if (isMigrationLive(migration)) return reviewLiveDeletion(kube, migration);
  if (findOpenRepair(migration) === undefined) return allowedResponse();
  const refusal = await findDeletionRefusal(kube, migration);
  if (refusal !== undefined) return forbiddenResponse({ reason: 'Forbidden', message: refusal });
  return allowedResponse([
    asWarning(
      'DeletedWithPendingWork',
      `${await describeWorkLeft(kube, migration)}, and deleting it undoes nothing; see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`,
    ),
  ]);
}

/** Deletion starts a rollback, whose orders the agents cannot read if Global Hub manages their ACLs (M9.12). */
async function reviewLiveDeletion(
  kube: MigrationControllerDeps['kube'],
  migration: Migration,
): Promise<ReviewResponse> {
  const { name, deletionTimestamp } = migration.metadata;
  if (deletionTimestamp !== undefined) return allowedResponse();
  const { from } = hubPairOf(migration);
  // The user comes first: without Global Hub's Kafka, the cluster may not even have the kind ManagedCluster.
  if ((await findHubKafkaUser(kube, from)) === undefined) return allowedResponse();
  const source = await kube.get<HubObject>({ ...HUB_KINDS.cluster, name: from });
  if (readHubLink(source).transport !== 'kafka') return allowedResponse();
  const risk = `migration ${name} is ${migration.status?.phase}, and Global Hub revokes its agents' access to Kafka when it is deleted, so its clusters could not be rolled back`;
  return isDeletionForced(migration)
    ? allowedResponse([asWarning('ForcedDeletion', risk)])
    : forbiddenResponse({
        reason: 'Forbidden',
        message: `${risk}; run "drover migration cancel ${name}" and delete it once it has ended, or set annotation ${ANNOTATIONS.forceDelete}=true to accept that`,
      });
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
