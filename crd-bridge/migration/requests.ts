/** A person's request for a further rollback or cleaning (M6.4). */
import { ANNOTATIONS } from '../../api/core/group.js';
import { cutText } from '../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import type { Migration } from '../../api/migration/schema.js';
import { refOf } from '../core/object-ref.js';
import type { MigrationDeps } from './deps.js';
import { hasEnded, requestOf } from './state.js';

/**
 * Takes the request off, unless the migration has changed its state since it was judged.
 *
 * @param ignoredBecause absent: it is being carried out
 */
export async function dropRequest(
  { writer, migrations, events }: MigrationDeps,
  migration: Migration,
  ignoredBecause?: string,
): Promise<void> {
  const request = requestOf(migration);
  if (request === undefined) return;
  const written = await writer.metadata(migrations, refOf(migration), (current) => {
    const { [MIGRATION_ANNOTATIONS.request]: present, ...annotations } = current.metadata.annotations ?? {};
    // A cancel was meant for the epoch before.
    if (ignoredBecause === undefined) delete annotations[ANNOTATIONS.cancel];
    return present === request && hasEnded(current) === hasEnded(migration) ? { annotations } : undefined;
  });
  if (ignoredBecause === undefined || written.kind !== 'written') return;
  const message = `request "${cutText(request, 40, '…')}" is ignored: ${ignoredBecause}`;
  events.record(migration, {
    type: 'Warning',
    action: 'Migrate',
    reason: 'RequestIgnored',
    message,
    key: written.object.metadata.resourceVersion,
  });
}
