/** Handles a user's request to retry a rollback or cleanup (M6.4). */
import { ANNOTATIONS } from '../../api/core/group.js';
import { cutText } from '../../api/core/text.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import type { Migration } from '../../api/migration/schema.js';
import { refOf } from '../core/object-ref.js';
import type { MigrationControllerDeps } from './deps.js';
import { hasMigrationEnded, migrationRequestOf } from './state.js';

/**
 * Removes the request annotation, unless the migration's state has changed since the request was evaluated.
 *
 * @param ignoredBecause why the request is ignored; absent if it is being executed
 */
export async function removeRequestAnnotation(
  { writer, migrations, events }: MigrationControllerDeps,
  migration: Migration,
  ignoredBecause?: string,
): Promise<void> {
  const request = migrationRequestOf(migration);
  if (request === undefined) return;
  const written = await writer.metadata(migrations, refOf(migration), (current) => {
    const { [MIGRATION_ANNOTATIONS.request]: present, ...annotations } = current.metadata.annotations ?? {};
    // Any cancel annotation was meant for the previous epoch.
    if (ignoredBecause === undefined) delete annotations[ANNOTATIONS.cancel];
    return present === request && hasMigrationEnded(current) === hasMigrationEnded(migration)
      ? { annotations }
      : undefined;
  });
  if (ignoredBecause === undefined || written.kind !== 'written') return;
  const message = `request "${cutText(request, 40, '…')}" was ignored: ${ignoredBecause}`;
  events.record(migration, {
    type: FAILURE_EVENT,
    action: 'Migrate',
    reason: 'RequestIgnored',
    message,
    key: written.object.metadata.resourceVersion,
  });
}
