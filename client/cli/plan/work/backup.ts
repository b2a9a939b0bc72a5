import { createWriteStream, existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { KINDS } from '../../../../api/kinds.js';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { KubeError } from '../../../../kube/error.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import { packageVersion } from '../../../../runtime/package-version.js';
import { createArchiveWriter } from '../backup/archive-writer.js';
import { collectBackupObjects, recordBackupRuns, readInstalledCrdVersions } from '../backup/collect.js';
import type { BackupRunSummary } from '../backup/collect.js';
import { BACKUP_CATEGORIES } from '../backup/manifest.js';
import type { BackupManifest } from '../backup/manifest.js';
import { createThrottledProgress } from '../backup/progress.js';
import { describeKeyringLocation, readInstalledKeyring, locateKeyring } from '../backup/keyring.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { resolveTemporalTarget } from '../../core/temporal.js';
import { chooseEncryption, type Encrypt, type EncryptionOptions } from '../backup/encryption.js';

/** Options of `drover backup`. */
export interface BackupOptions extends EncryptionOptions {
  withoutSecrets?: boolean;
  systemNamespace?: string;
}

const STDOUT = '-';

/** Writes a backup archive. It never overwrites an existing file, and never leaves a partial one. */
export async function runBackupCommand(
  context: CommandContext,
  file: string,
  options: BackupOptions,
): Promise<number> {
  const withSecrets = shouldIncludeSecrets(options);
  const encrypt = chooseEncryption(file, options);
  const cluster = await context.openCluster();
  const write = (to: Writable): Promise<WrittenArchive> =>
    writeBackup(context, cluster, to, { ...options, withSecrets, encrypt });
  const written = file === STDOUT ? await write(process.stdout) : await writeFileAtomically(file, write);
  printSummary(context, file, { ...written, isEncrypted: encrypt !== undefined });
  return EXIT.ok;
}

function shouldIncludeSecrets({ withSecrets = false, withoutSecrets = false }: BackupOptions): boolean {
  if (withSecrets || withoutSecrets) return withSecrets;
  throw usageError(
    'specify whether to include Secrets in the archive',
    '--with-secrets: include the prior state that reverts restore, and the seal and report keys; add --recipient KEY to encrypt them',
    '--without-secrets: after a restore, active runs stall (NotSealed) and some reverts fail (PriorStateMissing)',
  );
}

interface WrittenArchive {
  manifest: BackupManifest;
  bytes: number;
  sha256: string;
}

/** Writes to a temporary file and renames it, so the file appears only when it is complete. */
async function writeFileAtomically(
  file: string,
  write: (to: Writable) => Promise<WrittenArchive>,
): Promise<WrittenArchive> {
  if (existsSync(file)) {
    throw new CliError(`${file} already exists and was not overwritten`, {
      hints: ['choose another name, or move the existing file'],
    });
  }
  const partial = `${file}.partial-${process.pid}`;
  try {
    const written = await write(createWriteStream(partial, { flags: 'wx', mode: 0o600, flush: true }));
    await rename(partial, file);
    return written;
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
}

async function writeBackup(
  context: CommandContext,
  cluster: ClusterConnection,
  to: Writable,
  options: BackupOptions & { withSecrets: boolean; encrypt: Encrypt | undefined },
): Promise<WrittenArchive> {
  const { terminal, environment } = context;
  const { withSecrets, encrypt } = options;
  const { kube, local } = cluster;
  const takenAt = new Date(context.now());
  const namespace = await ownNamespace(
    options.systemNamespace ?? (environment.env['DROVER_NAMESPACE'] || undefined),
  );
  const uid = await readClusterUid(kube);
  const definitions = await readInstalledCrdVersions(kube, KINDS);
  if (definitions.length === 0) throw notInstalledError(cluster);
  const kinds = KINDS.filter(({ plural, group }) =>
    definitions.some(({ name }) => name === `${plural}.${group}`),
  );
  const archive = createArchiveWriter(to, { time: takenAt, keepOpen: to === process.stdout, encrypt });
  const progress = createThrottledProgress({ note: terminal.note });
  const seen: BackupRunSummary = { live: [], namespaceIds: new Set(), namespace: undefined };
  let objects = 0;
  try {
    if (withSecrets) await addKeyring(context, cluster, { archive, namespace });
    for await (const chunk of collectBackupObjects(kube, { kinds, namespace, withSecrets })) {
      recordBackupRuns(seen, chunk);
      await archive.add(chunk.sort, chunk.objects);
      objects += chunk.objects.length;
      progress(() => `${objects} objects read, now reading ${chunk.sort}`);
    }
  } catch (error) {
    if (to !== process.stdout) to.destroy();
    throw explainBackupError(error);
  }
  const target = resolveTemporalTarget(context, cluster, seen.namespace);
  return archive.finish({
    drover: packageVersion(),
    takenAt: takenAt.toISOString(),
    cluster: { uid, id: clusterId(uid) },
    temporal: {
      address: target?.address ?? null,
      namespace: seen.namespace ?? target?.namespace ?? null,
      namespaceIds: [...seen.namespaceIds].sort(),
    },
    secrets: withSecrets ? 'included' : 'left out',
    installation: { namespace: local === undefined ? namespace : null },
    definitions,
    live: seen.live,
  });
}

async function addKeyring(
  { terminal }: CommandContext,
  cluster: ClusterConnection,
  { archive, namespace }: { archive: ReturnType<typeof createArchiveWriter>; namespace: string },
): Promise<void> {
  const location = locateKeyring(cluster, namespace);
  const keys = await readInstalledKeyring(cluster.kube, location);
  if (keys !== undefined) return archive.add(BACKUP_CATEGORIES.ring, [keys]);
  terminal.note(
    terminal.noteStyle.warn(
      `warning: ${describeKeyringLocation(location)} not found, so the archive has no seal keys; if Drover is installed in another namespace, pass --system-namespace NAME`,
    ),
  );
}

const notInstalledError = ({ context, kube }: ClusterConnection): CliError =>
  new CliError(`context ${context} (${kube.server}) has no Drover CRDs: there is nothing to back up`, {
    hints: ['check that this is the right cluster'],
  });

function explainBackupError(error: unknown): unknown {
  if (!(error instanceof KubeError)) return error;
  if (error.code === 403) {
    return new CliError(`missing read permissions: ${error.message}; no archive was written`, {
      hints: [
        "run the backup as a user who can list Drover's custom resources, ControllerRevisions and Secrets in all namespaces",
      ],
      cause: error,
    });
  }
  if (error.code === 410) {
    return new CliError('the list took so long that its continue token expired; no archive was written', {
      hints: ['try again when the API server is less busy'],
      cause: error,
    });
  }
  return error;
}

function printSummary(
  { terminal }: CommandContext,
  file: string,
  { manifest, bytes, sha256, isEncrypted }: WrittenArchive & { isEncrypted: boolean },
): void {
  const { note, noteStyle: style } = terminal;
  const counts = new Map<string, number>();
  for (const { name, objects } of manifest.entries) {
    const category = name.slice(0, name.indexOf('/'));
    counts.set(category, (counts.get(category) ?? 0) + objects);
  }
  const objects = [...counts].map(([category, count]) => `${count} ${category}`).join(', ');
  const content = isEncrypted ? 'encrypted with age; once decrypted, ' : '';
  note(`${file === STDOUT ? 'standard output' : file}: ${content}${bytes} bytes, SHA-256 ${sha256}`);
  note(
    `  from cluster ${manifest.cluster.id} at ${manifest.takenAt}: ${objects === '' ? 'no objects' : objects}`,
  );
  const { address, namespace } = manifest.temporal;
  const where =
    namespace === null
      ? 'Temporal'
      : `Temporal namespace "${namespace}"${address === null ? '' : ` at ${address}`}`;
  note(
    `  not included: the database of ${where}, which holds the runs themselves; back it up at the same time`,
  );
  if (manifest.live.length > 0)
    note(
      style.warn(
        `  ${manifest.live.length} executions had not finished: their copies will not resume after a restore`,
      ),
    );
  if (manifest.secrets === 'included') return;
  note(style.warn('  WARNING: WITHOUT SECRETS. After a restore from this archive alone:'));
  note(style.warn('    active runs stall (NotSealed): the archive has no seal keys (Secret drover-seal)'));
  note(
    style.warn('    reverts that restore objects fail (PriorStateMissing): the archive has no prior state'),
  );
}
