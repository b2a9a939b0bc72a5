/** A voucher outlives its run. It must not be good for new claims or a new token then. */
import { MIGRATION } from '../../api/migration/names.js';
import type { Migration } from '../../api/migration/schema.js';
import { Refused } from '../../api/migration/voucher.js';
import type { GlobalContext } from './global-hub.js';

type Phase = NonNullable<NonNullable<Migration['status']>['phase']>;

/**
 * Reads the migration of the run. One that has no status yet is Pending.
 *
 * @param options.or a second phase that will do
 * @throws Refused if the migration is gone, was made anew, or is in another phase
 */
export async function requirePhase(
  { kube, run }: GlobalContext,
  phase: Phase,
  { or }: { or?: Phase } = {},
): Promise<Migration> {
  const migration = await kube.get<Migration>({ ...MIGRATION, namespace: run.namespace, name: run.name });
  if (migration?.metadata.uid !== run.uid || ![phase, or].includes(migration.status?.phase ?? 'Pending'))
    throw new Refused(`the migration is gone, or is not ${phase}`);
  return migration;
}
