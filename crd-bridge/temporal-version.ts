/** Checks at start that the Temporal server has the features that Drover uses. */
import type { Client } from '@temporalio/client';
import { createClaimNote } from '../runtime/claim/note.js';
import type { Log } from './core/log.js';

/**
 * The oldest supported Temporal server. Terraform runs and placements send Workflow Updates, which older servers disable
 * by default. Workflow ID conflict policies (1.24) and `STARTS_WITH` in visibility queries (1.23) are older.
 */
export const MIN_TEMPORAL = { major: 1, minor: 25 } as const;

/** What the check reads. */
export interface TemporalVersionSource {
  address: string;
  readVersion(): Promise<string>;
  /** Whether a bridge of this cluster has used the Temporal namespace before. */
  isInUse(): Promise<boolean>;
}

const READ_TIMEOUT_MS = 10_000;

/** Reads from a connected server. A bridge that has used a namespace has left the claim of its cluster ID there. */
export function createVersionSource(client: Client, address: string, cluster: string): TemporalVersionSource {
  const withTimeout = <T>(read: () => Promise<T>): Promise<T> =>
    client.withDeadline(Date.now() + READ_TIMEOUT_MS, read);
  return {
    address,
    readVersion: () =>
      withTimeout(async () => (await client.workflowService.getSystemInfo({})).serverVersion),
    isInUse: () =>
      withTimeout(async () => (await createClaimNote(client, cluster).read()).word !== undefined),
  };
}

/**
 * Refuses to begin a new installation on a server that is too old. An existing installation only gets a warning, because
 * it may not use the missing features and its live runs need the bridge. An unknown version is accepted.
 *
 * @throws Error with the cause and the fix
 */
export async function checkTemporalVersion(
  server: TemporalVersionSource,
  log: Pick<Log, 'info' | 'warn'>,
): Promise<void> {
  const minimum = `${MIN_TEMPORAL.major}.${MIN_TEMPORAL.minor}`;
  const version = await server.readVersion().catch(() => '');
  const [, major, minor] = /^v?(\d+)\.(\d+)/.exec(version) ?? [];
  if (major === undefined) {
    log.info({ version, minimum }, 'Temporal did not report its version, so the version was not checked');
    return;
  }
  if ((Number(major) - MIN_TEMPORAL.major || Number(minor) - MIN_TEMPORAL.minor) >= 0) return;
  const problem = `Temporal at ${server.address} is version ${version}, but Drover needs ${minimum} or newer: upgrade the server, or set TEMPORAL_ADDRESS to a newer one`;
  // When in doubt, assume that there are live runs.
  if (!(await server.isInUse().catch(() => true))) throw new Error(problem);
  log.warn({ version, minimum }, `${problem}; this installation already uses it, so the bridge continues`);
}
