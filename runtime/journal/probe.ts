/** Tries the permissions that only an active site needs, before a disaster does (S10.11). */
import { randomUUID } from 'node:crypto';
import { findFailure } from './breaker.js';
import type { JournalStore } from './store.js';

/**
 * The probe lies outside the claims' folders, which hold only records.
 *
 * @returns why it could not be deleted
 * @throws BucketUnavailableError if it cannot be written
 */
export async function probeBucket(store: JournalStore): Promise<string | undefined> {
  const name = `probes/${randomUUID()}`;
  await store.write(name, {});
  return findFailure(() => store.remove(name));
}
