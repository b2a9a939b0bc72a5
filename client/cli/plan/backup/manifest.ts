/** The manifest describes an archive. It is the last entry, so a truncated archive has none. */
import { z } from 'zod';
import { compareVersions } from '../../../../api/core/version.js';
import { parseVersion } from '../../../../local/binaries/program-version.js';
import { packageVersion } from '../../../../runtime/package-version.js';

/** The format version that this CLI writes, and the newest that it reads. */
export const BACKUP_FORMAT_VERSION = 1;
export const BACKUP_MANIFEST_FILE = 'manifest.json';

/** Archive directories for objects that are not Drover custom resources. */
export const BACKUP_CATEGORIES = {
  snapshots: 'snapshots',
  priorState: 'prior-state',
  claim: 'claim',
  ring: 'seal-ring',
  reportKeys: 'report-keys',
} as const;

const entrySchema = z.object({
  name: z.string().regex(/^[a-z0-9-]+\/[0-9]{6}\.ndjson$/),
  bytes: z.int().min(0),
  objects: z.int().min(0),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
/** One archive entry: objects of one category, one JSON line each. */
export type BackupEntryRecord = z.infer<typeof entrySchema>;

const manifestSchema = z.object({
  format: z.literal(BACKUP_FORMAT_VERSION),
  /** The Drover version that wrote the archive. */
  drover: z.string(),
  takenAt: z.string(),
  cluster: z.object({
    /** UID of the kube-system namespace. */
    uid: z.string(),
    /** The first eight characters of the UID, as used in run IDs. */
    id: z.string(),
  }),
  /** The Temporal that holds the runs. A field is null if it was unknown when the backup was taken. */
  temporal: z.object({
    address: z.string().nullable(),
    namespace: z.string().nullable(),
    /** IDs of the Temporal namespaces that the executions refer to. */
    namespaceIds: z.array(z.string()),
  }),
  secrets: z.enum(['included', 'left out']),
  /** The installation namespace, or null for the local environment, which stores its keyring in a file. */
  installation: z.object({ namespace: z.string().nullable() }),
  definitions: z.array(z.object({ name: z.string(), versions: z.array(z.string()) })),
  /** Executions that had not finished. */
  live: z.array(z.object({ execution: z.string(), phase: z.string(), workflowId: z.string().nullable() })),
  entries: z.array(entrySchema),
});
export type BackupManifest = z.infer<typeof manifestSchema>;

/** The manifest fields that the caller supplies. The archive writer adds the rest. */
export type BackupMetadata = Omit<BackupManifest, 'entries' | 'format'>;

/**
 * Parses and validates a manifest.
 *
 * @throws Error whose message completes "FILE is not a usable backup: …"
 */
export function parseBackupManifest(text: string): BackupManifest {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error(`its ${BACKUP_MANIFEST_FILE} is not valid JSON`);
  }
  const { format, drover } = (value ?? {}) as { format?: unknown; drover?: unknown };
  if (typeof drover === 'string' && isNewerRelease(drover))
    throw new Error(
      `it is from Drover ${drover}, which is newer than this release, ${packageVersion()}; restore it with that release, or a newer one`,
    );
  if (typeof format === 'number' && format > BACKUP_FORMAT_VERSION) {
    throw new Error(
      `it has format ${format}, but this version reads only up to format ${BACKUP_FORMAT_VERSION}; use the drover version that wrote it, or a newer one`,
    );
  }
  const read = manifestSchema.safeParse(value);
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  throw new Error(
    `its ${BACKUP_MANIFEST_FILE} is invalid: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`,
  );
}

/** The patch versions of a release store the same data. */
function isNewerRelease(version: string): boolean {
  const [other, own] = [parseVersion(version), parseVersion(packageVersion())];
  return other !== undefined && own !== undefined && compareVersions(other.replace(/\d+$/, '0'), own) > 0;
}
