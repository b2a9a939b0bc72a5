import { errorMessage } from '../../../../api/core/errors.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { KINDS } from '../../../../api/kinds.js';
import { CLAIM_CONFIG_MAP } from '../../../../kube/claim-tokens.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isAlreadyExists } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import type { EncodedKeyringKeys } from '../../../../shared/records/seal-secret.js';
import { InvalidArchiveError, openArchive } from '../backup/archive.js';
import type { Archive } from '../backup/archive.js';
import { BACKUP_CATEGORIES } from '../backup/manifest.js';
import { createThrottledProgress } from '../backup/progress.js';
import { restoreReportKeys } from '../backup/report-keys.js';
import { stripServerFields } from '../../../../restore/restorable.js';
import { restoreObjects } from '../backup/restore-objects.js';
import type { RestoreCounts } from '../backup/restore-objects.js';
import {
  addKeysToKeyring,
  describeKeyringLocation,
  readInstalledKeyring,
  locateKeyring,
} from '../backup/keyring.js';
import { compareArchiveWithCluster } from '../backup/target.js';
import { warnAboutRestoredTriggers, type ArchiveComparison } from '../backup/target.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { formatTerminateRunsCommand, findOtherClusterRuns } from '../../installation/other-runs.js';
import { renderTextTable } from '../../core/render/table.js';
import { openClusterTemporal, resolveTemporalTarget } from '../../core/temporal.js';
import { shippedArgument } from '../../core/shipped-argument.js';

/** Options of `drover restore`. */
export interface RestoreOptions {
  dryRun?: boolean;
  merge?: boolean;
  createNamespaces?: boolean;
  systemNamespace?: string;
  yes?: boolean;
}

/** State shared by the steps of a restore. */
interface RestoreSession {
  context: CommandContext;
  cluster: ClusterConnection;
  archive: Archive;
  found: ArchiveComparison;
  /** Namespaces to create first: those of the objects, and the installation namespace for the seal keys. */
  missing: readonly string[];
  /** The installation namespace. */
  namespace: string;
  progress: ReturnType<typeof createThrottledProgress>;
}

/** Restores an archive. Nothing is written until the whole archive is verified. */
export async function runRestoreCommand(
  context: CommandContext,
  file: string,
  options: RestoreOptions,
): Promise<number> {
  const { terminal, environment } = context;
  const progress = createThrottledProgress({ note: terminal.note });
  const archive = await openBackupFile(file, (bytes) => {
    progress(() => `${file}: ${Math.round(bytes / 1024 / 1024)} MiB checked`);
  });
  try {
    const cluster = await context.openCluster();
    const found = await compareArchiveWithCluster(cluster.kube, archive, {
      kinds: restorableKinds(),
      onProgress: progress,
    });
    const namespace = await ownNamespace(
      options.systemNamespace ??
        (environment.env['DROVER_NAMESPACE'] || undefined) ??
        archive.manifest.installation.namespace ??
        undefined,
    );
    const missing = await missingNamespaces({ cluster, archive, found, namespace });
    const session: RestoreSession = { context, cluster, archive, found, missing, namespace, progress };
    assertKindsServed(found);
    for (const line of comparisonLines(archive, found)) terminal.out(line);
    assertClusterEmpty(session, options);
    assertNamespacesExist(session, options);
    for (const warning of await listWarnings(session))
      terminal.note(terminal.noteStyle.warn(`warning: ${warning}`));
    if (options.dryRun === true) {
      terminal.note('nothing was restored: --dry-run');
      return EXIT.ok;
    }
    await confirm(session, file, options);
    await executeRestore(session, options);
    await reportUnmanagedRuns(session);
    return EXIT.ok;
  } finally {
    await archive.close();
  }
}

async function openBackupFile(file: string, onProgress: (bytes: number) => void): Promise<Archive> {
  try {
    return await openArchive(file, onProgress);
  } catch (error) {
    if (error instanceof InvalidArchiveError) {
      throw new CliError(`${file} is not a usable backup: ${error.message}; nothing was restored`, {
        hints: ['use another copy of the archive, or an older backup'],
        cause: error,
      });
    }
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new CliError(`${file} cannot be read (${code}); nothing was restored`, { cause: error });
  }
}

/** Cluster-scoped kinds come first, because policies decide whether plans are admitted. */
const restorableKinds = () => [
  ...KINDS.filter(({ scope }) => scope === 'Cluster'),
  ...KINDS.filter(({ scope }) => scope === 'Namespaced'),
];

function assertKindsServed({ missingKinds }: ArchiveComparison): void {
  if (missingKinds.length === 0) return;
  throw new CliError(
    `this cluster does not serve these kinds in the archive: ${missingKinds.join(', ')}; nothing was restored`,
    {
      hints: [
        `install the Helm chart first, or only the CRDs: kubectl apply --server-side -f ${shippedArgument('deploy/crds')}`,
        'start the bridge and worker after the restore, so that they find their keys and plans',
      ],
    },
  );
}

function comparisonLines(archive: Archive, { rows }: ArchiveComparison): string[] {
  const counted = rows.map(({ kind, inArchive, inCluster, both }) => [
    kind.words,
    String(inArchive),
    String(inCluster),
    String(inArchive - both),
  ]);
  const more = (
    [
      ['snapshots', BACKUP_CATEGORIES.snapshots],
      ['prior state', BACKUP_CATEGORIES.priorState],
    ] as const
  ).map(([word, sort]) => [word, String(archive.count(sort)), '', String(archive.count(sort))]);
  return renderTextTable(['WHAT', 'IN ARCHIVE', 'IN CLUSTER', 'TO RESTORE'], [...counted, ...more]);
}

async function missingNamespaces({
  cluster,
  archive,
  found,
  namespace,
}: Pick<RestoreSession, 'cluster' | 'archive' | 'found' | 'namespace'>): Promise<string[]> {
  const hasSealSecret =
    archive.count(BACKUP_CATEGORIES.ring) > 0 && locateKeyring(cluster, namespace).kind === 'secret';
  if (!hasSealSecret && archive.count(BACKUP_CATEGORIES.reportKeys) === 0) return found.missingNamespaces;
  const key = { apiVersion: 'v1', kind: 'Namespace', name: namespace };
  if ((await cluster.kube.get(key)) !== undefined) return found.missingNamespaces;
  return [...new Set([...found.missingNamespaces, namespace])];
}

/** Prevents accidentally mixing a backup with the objects of a live system. */
function assertClusterEmpty(
  { found: { rows }, cluster }: RestoreSession,
  { merge = false }: RestoreOptions,
): void {
  const existing = rows.filter(({ inCluster }) => inCluster > 0);
  if (merge || existing.length === 0) return;
  const what = existing
    .map(({ kind, inCluster }) => `${inCluster} ${inCluster === 1 ? kind.word : kind.words}`)
    .join(', ');
  throw new CliError(
    `context ${cluster.context} (${cluster.kube.server}) already has ${what}; nothing was restored`,
    {
      hints: [
        'restore into an empty control plane',
        'or pass --merge to add only the missing objects and leave existing ones unchanged',
      ],
    },
  );
}

function assertNamespacesExist(
  { missing }: RestoreSession,
  { createNamespaces = false }: RestoreOptions,
): void {
  if (createNamespaces || missing.length === 0) return;
  throw new CliError(
    `the cluster is missing ${missing.length === 1 ? 'namespace' : 'namespaces'} ${missing.join(', ')}; nothing was restored`,
    {
      hints: [
        'recreate them from your manifests, with the ServiceAccounts and RBAC that the plans need',
        'or pass --create-namespaces to create them empty',
      ],
    },
  );
}

/** Lists warnings to show before the restore: what the archive lacks, and which runs will not resume. */
async function listWarnings({ archive, found, cluster, namespace }: RestoreSession): Promise<Warning[]> {
  const { manifest } = archive;
  const warnings: Warning[] = [];
  const keyring = locateKeyring(cluster, namespace);
  if (manifest.secrets === 'left out') {
    warnings.push(
      asWarning(
        'BackupIncomplete',
        'the archive has no Secrets: reverts that restore objects fail (PriorStateMissing), unless the prior-state Secrets are restored from another backup',
      ),
    );
  }
  if (
    archive.count(BACKUP_CATEGORIES.ring) === 0 &&
    (await readInstalledKeyring(cluster.kube, keyring)) === undefined
  ) {
    warnings.push(
      asWarning(
        'BackupIncomplete',
        `the archive has no seal keys, and ${describeKeyringLocation(keyring)} does not exist: runs that are active in Temporal stall (NotSealed); restore the Secret before the first bridge starts`,
      ),
    );
  }
  if (manifest.live.length > 0) {
    const named = manifest.live.slice(0, MAX_NAMED).map(({ execution }) => execution);
    const more = manifest.live.length > MAX_NAMED ? ', …' : '';
    warnings.push(
      asWarning(
        'RunsNotResumed',
        `${manifest.live.length} executions had not finished at backup time: their copies fail with RestoredCopy and do not resume: ${named.join(', ')}${more}`,
      ),
    );
  }
  warnings.push(...warnAboutRestoredTriggers(archive));
  if (found.cluster.uid === manifest.cluster.uid) {
    warnings.push(
      asWarning(
        'RunsNotResumed',
        'the backup was taken from this cluster: the bridge cancels Temporal runs whose execution is gone, even if a restored copy exists',
      ),
    );
  }
  return warnings;
}

const MAX_NAMED = 5;

function confirm(
  { context, cluster, archive, found, missing }: RestoreSession,
  file: string,
  options: RestoreOptions,
): Promise<void> {
  const { manifest, sha256 } = archive;
  return confirmAction(
    context.terminal,
    {
      question: 'Restore this backup?',
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        ['archive', `${file}, SHA-256 ${sha256}`],
        ['taken', `${manifest.takenAt} by drover ${manifest.drover}`],
        ['from', `cluster ${manifest.cluster.id}`],
        ['into', `cluster ${found.cluster.id}`],
        ...(missing.length > 0 ? [['new namespaces', missing.join(', ')] as const] : []),
      ],
    },
    options.yes === true,
  );
}

async function executeRestore(session: RestoreSession, options: RestoreOptions): Promise<void> {
  const { context, cluster, archive, found, missing, progress, namespace } = session;
  const { terminal } = context;
  const { kube } = cluster;
  if (options.createNamespaces === true) for (const name of missing) await createNamespace(kube, name);
  // Restore the keyring first, so that a bridge that starts in the meantime uses these keys instead of generating its
  // own.
  const keyring = await restoreKeyring(session);
  if (keyring !== undefined) terminal.note(keyring);
  for (const line of await restoreReportKeys(kube, archive, namespace)) terminal.note(line);
  const kinds = restorableKinds();
  const from = archive.manifest.cluster;
  const writtenFor = from.uid === found.cluster.uid ? undefined : from.id;
  const done = await restoreObjects({
    kube,
    archive,
    kinds,
    writtenFor,
    now: () => new Date(context.now()),
    onProgress: progress,
  });
  for (const line of done.map(describeRestored)) terminal.note(line);
  if (writtenFor !== undefined)
    terminal.note(
      `the plans were written for cluster ${writtenFor}, so they need consent to delete, scale down or patch here without a target; if this cluster replaces that one: kubectl annotate drplans --all -A --overwrite ${ANNOTATIONS.writtenFor}=`,
    );
  const claim = await restoreClaim(session, namespace);
  if (claim !== undefined) terminal.note(claim);
}

async function createNamespace(kube: KubeClient, name: string): Promise<void> {
  await kube
    .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    .catch(ignoring(isAlreadyExists));
}

/** @returns a message that describes the result */
async function restoreKeyring({ cluster, archive, namespace }: RestoreSession): Promise<string | undefined> {
  if (archive.count(BACKUP_CATEGORIES.ring) === 0) return undefined;
  const { kube } = cluster;
  const location = locateKeyring(cluster, namespace);
  const added: string[] = [];
  for await (const keys of archive.objects<EncodedKeyringKeys>(BACKUP_CATEGORIES.ring))
    added.push(...(await addKeysToKeyring(kube, location, keys)));
  return `seal keys: ${added.length === 0 ? 'already present' : `${added.join(', ')} added to ${describeKeyringLocation(location)}`}`;
}

/** The cluster ID claim is valid only for the cluster that the backup was taken from. */
async function restoreClaim(
  { cluster, archive, found }: RestoreSession,
  namespace: string,
): Promise<string | undefined> {
  if (found.cluster.uid !== archive.manifest.cluster.uid) return undefined;
  for await (const claim of archive.objects<KubeObject>(BACKUP_CATEGORIES.claim)) {
    try {
      await cluster.kube.create(stripServerFields({ ...claim, metadata: { ...claim.metadata, namespace } }));
      return `cluster ID claim: restored ConfigMap ${namespace}/${CLAIM_CONFIG_MAP}`;
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
    }
  }
  return undefined;
}

function describeRestored({ sort, made, kept, left }: RestoreCounts): string {
  const parts = [
    `${made} restored`,
    ...(kept > 0 ? [`${kept} already present`] : []),
    ...(left > 0 ? [`${left} skipped: their owners are not in the archive`] : []),
  ];
  return `${sort}: ${parts.join(', ')}`;
}

/**
 * Reports the runs that this cluster will not manage: those that were active at backup time, and open runs of other
 * clusters.
 */
async function reportUnmanagedRuns({ context, cluster, archive, found }: RestoreSession): Promise<void> {
  const { terminal } = context;
  const { live, temporal } = archive.manifest;
  for (const { execution, phase, workflowId } of live)
    terminal.out(
      `was ${phase} at backup time: ${execution}${workflowId === null ? '' : `, run ${workflowId}`}`,
    );
  const target = resolveTemporalTarget(context, cluster, temporal.namespace ?? undefined);
  if (target === undefined) {
    terminal.note(
      'did not check Temporal for open runs of other clusters: pass --temporal HOST:PORT, or run "drover doctor"',
    );
    return;
  }
  try {
    const access = await openClusterTemporal(context, cluster, {
      recordedNamespace: temporal.namespace ?? undefined,
      whose: 'the archive',
    });
    try {
      for (const { cluster: id, workflowIds } of await findOtherClusterRuns(access.runs, found.cluster.id)) {
        terminal.out(`open Temporal runs of cluster ${id}: ${workflowIds.join(', ')}`);
        terminal.note(
          '  this cluster will not resume or clean up these runs; if that cluster is permanently lost:',
        );
        terminal.note(`  ${formatTerminateRunsCommand(id, target.namespace)}`);
      }
    } finally {
      await access.close();
    }
  } catch (error) {
    const why = errorMessage(error);
    terminal.note(`cannot list the runs of other clusters: ${why}`);
  }
}
