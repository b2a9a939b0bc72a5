/**
 * Fetches the inputs of a run: its configuration, the outputs that other workspaces share with it, and its resolved
 * variables (T5.1). It is safe to repeat: the first stored copy wins, and nothing takes effect until the snapshot
 * exists.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toGitVariables } from '../../../api/terraform/git-credentials.js';
import type { Variable } from '../../../api/terraform/operation-terms.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin, RunSnapshot } from '../../../api/terraform/run-pin.js';
import { describeRunVcs } from '../../../api/terraform/run-vcs.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { createPrivateFolder } from '../../../components/terraform/shared/durable-files.js';
import { unpackArchive } from '../../../components/terraform/runner/archive-files.js';
import { OperationRefused, throwIfRefusal } from '../../../components/terraform/runner/refused.js';
import type { FetchAnswer } from '../../../workflows/terraform/contract-activities.js';
import type { EgressPolicy } from '../../core/egress.js';
import type { IacServer } from '../iac-server.js';
import { awaitServerResponse, refusedAnswer } from '../refusals.js';
import { createAccountReader, type AccountReader, type ClusterReader } from './account.js';
import { downloadArchive, decompressArchive } from './download.js';
import { readGitCredentials } from './git-credentials.js';
import { withFetchRetries } from './not-fetched.js';
import { packArchive } from './pack.js';
import { mayDownloadModules } from './references.js';
import { buildRemoteDataFiles } from './remote-data.js';
import { dropIgnoredFiles, fitRepository } from './select-files.js';
import { createInMemoryFile, listSourceEntries, type SourceEntry } from './source.js';
import { fetchWithSubmodules } from './submodules.js';
import { listTarEntries } from './tar-entries.js';
import { resolveRunVariables } from './variables.js';

export interface FetchDeps {
  server: IacServer;
  cluster: ClusterReader;
  egress: EgressPolicy;
  /** The worker's environment. Only PATH and the certificate variables are passed on to git. */
  env: NodeJS.ProcessEnv;
  /** Delay before the first retry of a download. Default: one second. */
  pauseMs?: number;
}

/** The context of a single fetch. */
interface FetchContext extends FetchDeps {
  pin: RunPin;
  specs: PinnedSpecs;
  reader: AccountReader;
  /** Temporary directory, removed after the fetch. */
  folder: string;
  signal: AbortSignal;
}

const PAUSE_MS = 1000;

/** Fetches the inputs of a run, unless it already has a snapshot. Rejections are returned, not thrown. */
export async function fetchRunInputs(
  deps: FetchDeps,
  run: string,
  signal: AbortSignal,
): Promise<FetchAnswer> {
  const { server } = deps;
  const pin = await awaitServerResponse(server.pin(run));
  const known = await server.snapshot(run);
  if (known !== undefined) return toFetchAnswer(pin, known);
  const folder = await mkdtemp(join(tmpdir(), 'drover-fetch-'));
  try {
    const { specs } = pin;
    if (specs === undefined)
      return refusedAnswer('InvalidConfiguration', `run ${run} is pinned without its specs`);
    const reader = createAccountReader(deps.cluster, pin, signal);
    return await fetchAll({ ...deps, pin, specs, reader, folder, signal });
  } catch (error) {
    if (error instanceof OperationRefused) return refusedAnswer(error.reason, error.message);
    throw error;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function toFetchAnswer({ specs }: RunPin, snapshot: RunSnapshot, omitted?: string): FetchAnswer {
  const { lineage, serial, commit } = snapshot;
  const vcs = describeRunVcs(specs, snapshot);
  return {
    kind: 'fetched',
    lineage,
    serial,
    ...(commit !== undefined && { commit }),
    ...(vcs !== undefined && { vcs }),
    ...(omitted !== undefined && { omitted }),
  };
}

async function fetchAll(context: FetchContext): Promise<FetchAnswer> {
  const { server, pin, specs, reader, folder } = context;
  const { run, workdir, options } = pin;
  const source = selectSource(pin, specs);
  const fetched = await fetchConfiguration(source, context);
  const remote = await buildRemoteDataFiles(server, run, { remoteData: specs.remoteData, workdir });
  const all = [...(await dropIgnoredFiles(fetched.entries)), ...remote];
  const { entries, omitted } =
    source.git === undefined
      ? { entries: all, omitted: undefined }
      : await fitRepository(all, { workdir, varFiles: options?.varFiles });
  const archive = join(folder, 'archive.tar');
  await packArchive(entries, { workdir, file: archive, overrideBackend: options?.overrideBackend });
  // Variables are never written to disk here, because they may be secrets.
  const variables = await resolveRunVariables(
    specs.workspace.variables ?? [],
    specs.run.variables ?? [],
    reader,
    // A run with its own files, such as a local checkout, needs the same modules as its workspace.
    await readModuleCredentials(source.git ?? specs.workspace.configuration.git, entries, reader),
  );
  const { digest, isOurs } = await server.storeArchive(run, archive);
  const snapshot = await server.makeSnapshot(run, {
    archive: digest,
    variables: await server.storeVariables(run, variables),
    // An earlier attempt may have stored a different archive, which this commit would not describe.
    ...(isOurs && fetched.revision),
  });
  return toFetchAnswer(pin, snapshot, omitted);
}

type Source = NonNullable<WorkspaceSpec['configuration']>;

/** Only a plan-only run may supply its own configuration (T1.3). */
function selectSource({ type }: RunPin, { workspace, run }: PinnedSpecs): Source {
  if (run.configuration === undefined) return withCommit(workspace.configuration, run.vcs?.commit);
  if (type === 'plan_only') return run.configuration;
  throw new OperationRefused({
    reason: 'InvalidConfiguration',
    message: `a ${type} run uses its workspace's configuration; only a plan_only run may supply its own`,
  });
}

function withCommit(source: Source, commit: string | undefined): Source {
  if (commit === undefined) return source;
  if (source.git !== undefined) return { git: { ...source.git, ref: commit } };
  throw new OperationRefused({
    reason: 'InvalidConfiguration',
    message: `spec.vcs.commit is ${commit}, but the workspace's configuration does not come from git; create a run without spec.vcs`,
  });
}

interface FetchedSource {
  entries: SourceEntry[];
  revision?: { commit: string; commitMessage: string };
}

async function fetchConfiguration(
  { files, configMapRef, git, archive }: Source,
  context: FetchContext,
): Promise<FetchedSource> {
  const { reader, folder, egress, signal, pauseMs = PAUSE_MS } = context;
  if (files !== undefined)
    return { entries: Object.entries(files).map(([path, text]) => createInMemoryFile(path, text)) };
  if (configMapRef !== undefined) {
    const found = await reader.configMap(configMapRef.name, 'which holds the configuration');
    return { entries: [...found].map(([path, bytes]) => createInMemoryFile(path, bytes)) };
  }
  if (archive !== undefined) {
    const [file, tree] = [join(folder, 'download'), join(folder, 'tree')];
    await withFetchRetries(() => downloadArchive(archive, { egress, file, signal }), { pauseMs, signal });
    await createPrivateFolder(tree);
    throwIfRefusal(await unpackArchive(await decompressArchive(file), tree));
    return { entries: await listSourceEntries(tree) };
  }
  if (git !== undefined) return fetchRepository(git, context);
  throw new OperationRefused({
    reason: 'InvalidConfiguration',
    message: 'configuration must set one of files, configMapRef, git or archive',
  });
}

async function fetchRepository(
  git: NonNullable<Source['git']>,
  context: FetchContext,
): Promise<FetchedSource> {
  const { reader, folder, egress, env, signal, pauseMs = PAUSE_MS } = context;
  const source = { url: git.url, ref: git.ref, credentials: await readGitCredentials(git, reader) };
  const { commit, message, tars } = await withFetchRetries(
    async (attempt) => {
      const own = join(folder, `git-${attempt}`);
      await createPrivateFolder(own);
      return fetchWithSubmodules(source, { egress, folder: own, env, signal });
    },
    { pauseMs, signal },
  );
  return { entries: await listTarEntries(tars), revision: { commit, commitMessage: message } };
}

/** A runner gets the credentials only if it may need them (T23.3). */
async function readModuleCredentials(
  git: Source['git'],
  entries: readonly SourceEntry[],
  reader: AccountReader,
): Promise<Variable[]> {
  if (git?.credentialsSecretRef === undefined || !(await mayDownloadModules(entries))) return [];
  const credentials = await readGitCredentials(git, reader);
  return credentials === undefined ? [] : toGitVariables({ url: git.url, credentials });
}
