import { GROUP } from '../../../api/core/group.js';
import { ownerMigrationUid, type HubObject } from '../../../api/migration/hub-kinds.js';
import { MIGRATION_MARK } from '../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../api/migration/signed-token.js';
import { keyOf } from '../../../kube/client.js';
import { describeKey } from '../../../kube/object.js';
import { withHubAnnotations, type HubStepContext } from './hub.js';

/**
 * Orders migrations that compete for one name, because a finished migration's task can be replayed while its credential
 * is recent.
 */
const ISSUED_AT = `${GROUP}/issued-at`;

/**
 * Creates an object with the migration's mark, or takes over one left by an earlier migration. This is safe because
 * this migration holds the lock on the hub pair and the ManagedServiceAccount of this name, so no other running
 * migration can be using the object (M1.6).
 *
 * @throws MigrationRejectedError if the existing object was not created by a migration, or belongs to a later one
 */
export async function upsertOwnedObject(
  { kube, run, name, signal, issuedAt }: HubStepContext,
  object: HubObject,
): Promise<HubObject> {
  const marks = { [MIGRATION_MARK]: run.uid, [ISSUED_AT]: issuedAt?.toString() };
  const desired = withHubAnnotations(object, marks);
  const found = await kube.get<HubObject>(keyOf(object));
  signal.throwIfAborted();
  if (found === undefined) return kube.create(desired);
  if (ownerMigrationUid(found) === undefined)
    throw new MigrationRejectedError(
      `${describeKey(keyOf(object))} exists on ${name} but was not created by a migration; delete it if it is not needed`,
    );
  if (
    ownerMigrationUid(found) !== run.uid &&
    Number(found.metadata.annotations?.[ISSUED_AT]) > (issuedAt ?? Infinity)
  )
    throw new MigrationRejectedError(`${describeKey(keyOf(object))} on ${name} belongs to a later migration`);
  return kube.replace({ ...desired, metadata: withHubAnnotations(found, marks).metadata });
}
