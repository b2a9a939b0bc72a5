/**
 * Fetches the inputs of a run: its configuration, the outputs that other workspaces share with it, and its resolved
 * variables (T5.1). It is safe to repeat: the first stored copy wins, and nothing takes effect until the snapshot
 * exists.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkArchive } from '../../../api/terraform/source/archive.js';
import { DEFAULT_REPOSITORY_MIB, MAX_DECLARED_VARIABLES } from '../../../api/terraform/bounds.js';
import { toGitVariables } from '../../../api/terraform/source/git-credentials.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin, RunSnapshot } from '../../../api/terraform/run-pin.js';
import { describeRunVcs } from '../../../api/terraform/run-vcs.js';
import type { ConfigurationSpec } from '../../../api/terraform/schema/common.js';
import type { SourceNotes } from '../../../api/terraform/source/notes.js';
import { OperationRefused, throwIfRefusal } from '../../../shared/terraform/operation/refused.js';
import type { FetchAnswer } from '../../../workflows/terraform/contract/activities.js';
import type { EgressPolicy } from '../../core/egress.js';
import type { IacServer } from '../iac-server.js';
import { awaitServerResponse, refusedAnswer } from '../refusals.js';
import { createAccountReader, type AccountReader, type ClusterReader } from './account.js';
import { selectSource, type SourceContext } from './fetch-source.js';
import { readGitCredentials } from './git-credentials.js';
import { packArchive } from './pack.js';
import { mayDownloadModules } from './references.js';
import { buildRemoteData } from './remote-data.js';
import { findStateFile, readRootModule } from './root-module.js';
import { formatPaths } from './select-files.js';
import type { SourceEntry } from './source.js';
import { assertTargetsDeclared, listTargetsToCheck } from './targets.js';
import {
  listMaskedEntries,
  resolveEarlierValues,
  resolveRunVariables,
  serializeVariables,
  withOverriddenSecrets,
} from './variables.js';
import { fetchSourceOrStandIn } from './stand-in.js';
import { listDeclaredVariables, listUndeclared } from '../../../api/terraform/variables.js';
import {
  checkVariablesDeclared,
  describeUndeclaredVariables,
  findUndeclaredInRun,
} from '../../../api/terraform/undeclared-variables.js';
import { isReadByGenerated } from '../../../api/terraform/source/generated-files.js';
import { cutText } from '../../../api/core/text.js';
import type { TfRunUpdate } from '../../../workflows/terraform/contract/updates.js';
import { listVarFileSecrets } from './var-files.js';

export interface FetchDeps {
  server: IacServer;
  cluster: ClusterReader;
  egress: EgressPolicy;
  /** For git and Git LFS. Default: `egress`. */
  gitEgress?: EgressPolicy;
  /** The worker's environment. Only PATH and the certificate variables are passed on to git. */
  env: NodeJS.ProcessEnv;
  maxRepositoryMib?: number | undefined;
  /** Delay before the first retry of a download. Default: one second. */
  pauseMs?: number;
}

/** Fetches the inputs of a run, unless it already has a snapshot. Rejections are returned, not thrown. */
export async function fetchRunInputs(
  deps: FetchDeps,
  run: string,
  signal: AbortSignal,
): Promise<FetchAnswer> {
  const {
    server,
    egress,
    gitEgress = egress,
    env,
    pauseMs = 1000,
    maxRepositoryMib = DEFAULT_REPOSITORY_MIB,
  } = deps;
  const pin = await awaitServerResponse(server.pin(run));
  const known = await server.snapshot(run);
  if (known !== undefined) return toFetchAnswer(pin, known, known.notes?.omitted);
  const { specs } = pin;
  if (specs === undefined)
    return refusedAnswer('InvalidConfiguration', `run ${run} is pinned without its specs`);
  const folder = await mkdtemp(join(tmpdir(), 'drover-fetch-'));
  try {
    const settings = { egress, gitEgress, env, pauseMs, maxBytes: maxRepositoryMib * 1024 ** 2 };
    const reader = createAccountReader(deps.cluster, pin, signal);
    return await fetchAll(server, {
      ...settings,
      pin,
      specs,
      reader,
      folder,
      signal,
      earlier: await server.earlierRuns(run),
    });
  } catch (error) {
    if (error instanceof OperationRefused) return refusedAnswer(error.reason, error.message);
    throw error;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const OTHER_ARCHIVE = 'an interrupted fetch has stored other files than the repository has now';

function toFetchAnswer({ specs }: RunPin, snapshot: RunSnapshot, omitted: string | undefined): FetchAnswer {
  const { lineage, serial, commit } = snapshot;
  const vcs = describeRunVcs(specs, snapshot);
  return { kind: 'fetched', lineage, serial, commit, vcs, omitted, warnings: listWarnings(snapshot.notes) };
}

function listWarnings({ fromLastApply, ignored }: SourceNotes = {}): TfRunUpdate['warnings'] {
  const warnings = [
    { reason: 'LastAppliedConfiguration', message: fromLastApply } as const,
    { reason: 'UndeclaredVariable', message: ignored?.message, variables: ignored?.variables } as const,
  ].flatMap(({ message, ...warning }) =>
    message === undefined ? [] : { ...warning, message: cutText(message, 999, '…') },
  );
  return warnings.length === 0 ? undefined : warnings;
}

function describeIgnored(specs: PinnedSpecs, declared: readonly string[]): SourceNotes['ignored'] {
  const found = findUndeclaredInRun(specs, declared);
  if (found.length === 0) return undefined;
  const variables = found.filter(({ candidates }) => candidates.length > 0).map(({ key }) => key);
  return { message: describeUndeclaredVariables(found), variables };
}

async function fetchAll(server: IacServer, context: SourceContext): Promise<FetchAnswer> {
  const { pin, specs, reader, earlier } = context;
  const { run } = pin;
  const source = selectSource(pin, specs);
  const { entries, warnings, ...fetched } = await fetchSourceOrStandIn(server, source, context);
  const { leftOut } = throwIfRefusal(checkArchive(entries.map((entry) => ({ size: 0, ...entry }))));
  if (leftOut.length > 0)
    warnings.push(`left out state files and other files that an engine generates: ${formatPaths(leftOut)}`);
  const root = await readRootModule(entries, pin);
  await assertTargetsDeclared(listTargetsToCheck(pin, earlier), root, entries);
  const declared = listDeclaredVariables(root.files).filter(
    (name) => source.generated === undefined || isReadByGenerated(name, source.generated, specs.workspace),
  );
  const undeclared = listUndeclared(specs.run.variables ?? [], declared);
  const notes: SourceNotes = {
    ...fetched.notes,
    stateFile: findStateFile(fetched.allPaths, root.folder),
    declared: declared.length > MAX_DECLARED_VARIABLES ? undefined : declared,
    ignored: describeIgnored(specs, declared),
    undeclared: undeclared.length === 0 ? undefined : undeclared,
  };
  const remote = await buildRemoteData(server, run, specs.remoteData, root);
  const archive = join(context.folder, 'archive.tar');
  await packArchive([...entries, ...remote.entries], archive);
  // Variables are never written to disk here, because they may be secrets.
  const own = [
    ...(await resolveRunVariables(specs.workspace.variables ?? [], specs.run.variables ?? [], reader)),
    // A run with its own files, such as a local checkout, needs the same modules as its workspace.
    ...(await readModuleCredentials(source.git ?? specs.workspace.configuration.git, entries, reader)),
    ...(await listVarFileSecrets(entries, root, pin.options?.varFiles)),
  ];
  const refusal = checkVariablesDeclared({ specs, isDestroy: pin.isDestroy }, declared);
  if (refusal !== undefined) throw new OperationRefused(refusal);
  const variables = serializeVariables([
    ...own,
    ...(await resolveEarlierValues(specs, reader)),
    ...listMaskedEntries(
      own,
      remote.outputs,
      await withOverriddenSecrets(earlier, specs, reader),
      root.files,
    ),
  ]);
  const { digest, isOurs } = await server.storeArchive(run, archive);
  const snapshot = await server.makeSnapshot(run, {
    archive: digest,
    variables: await server.storeVariables(run, variables),
    notes: isOurs || source.git === undefined ? notes : { ...notes, unreadable: OTHER_ARCHIVE },
    // An earlier attempt may have stored a different archive, which this commit would not describe.
    ...(isOurs && fetched.revision),
  });
  return toFetchAnswer(pin, snapshot, warnings.join('; ') || undefined);
}

/** A runner gets the credentials only if it may need them (T23.3). */
async function readModuleCredentials(
  git: ConfigurationSpec['git'],
  entries: readonly SourceEntry[],
  reader: AccountReader,
): Promise<Variable[]> {
  if (git?.credentialsSecretRef === undefined || !(await mayDownloadModules(entries))) return [];
  const credentials = await readGitCredentials(git, reader);
  return credentials === undefined ? [] : toGitVariables({ url: git.url, credentials });
}
