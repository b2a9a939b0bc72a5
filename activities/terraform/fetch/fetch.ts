/**
 * Fetches the inputs of a run: its configuration, the outputs that other workspaces share with it, and its resolved
 * variables (T5.1). It is safe to repeat: the first stored copy wins, and nothing takes effect until the snapshot
 * exists.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MAX_ARCHIVE_BYTES } from '../../../api/terraform/bounds.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin, RunSnapshot } from '../../../api/terraform/run-pin.js';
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
import { withFetchRetries } from './not-fetched.js';
import { packArchive } from './pack.js';
import { buildRemoteDataFiles } from './remote-data.js';
import { createInMemoryFile, listSourceEntries, type SourceEntry } from './source.js';
import { fetchWithSubmodules } from './submodules.js';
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
  if (known !== undefined) return toFetchAnswer(known);
  const folder = await mkdtemp(join(tmpdir(), 'drover-fetch-'));
  try {
    const { specs } = pin;
    if (specs === undefined)
      return refusedAnswer('InvalidConfiguration', `run ${run} is pinned without its specs`);
    const reader = createAccountReader(deps.cluster, pin, signal);
    return toFetchAnswer(await fetchAll({ ...deps, pin, specs, reader, folder, signal }));
  } catch (error) {
    if (error instanceof OperationRefused) return refusedAnswer(error.reason, error.message);
    throw error;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const toFetchAnswer = ({ lineage, serial, commit }: RunSnapshot): FetchAnswer => ({
  kind: 'fetched',
  lineage,
  serial,
  ...(commit !== undefined && { commit }),
});

async function fetchAll(context: FetchContext): Promise<RunSnapshot> {
  const { server, pin, specs, reader, folder } = context;
  const { run, workdir } = pin;
  const source = selectSource(pin, specs);
  const { entries, commit } = await fetchConfiguration(source, context);
  const remote = await buildRemoteDataFiles(server, run, { remoteData: specs.remoteData, workdir });
  const archive = join(folder, 'archive.tar');
  await packArchive([...entries, ...remote], { workdir, file: archive });
  // Variables are never written to disk here, because they may be secrets.
  const variables = await resolveRunVariables(
    specs.workspace.variables ?? [],
    specs.run.variables ?? [],
    reader,
  );
  const { digest, isOurs } = await server.storeArchive(run, archive);
  return server.makeSnapshot(run, {
    archive: digest,
    variables: await server.storeVariables(run, variables),
    // An earlier attempt may have stored a different archive, which this commit would not describe.
    ...(commit !== undefined && isOurs && { commit }),
  });
}

type Source = NonNullable<WorkspaceSpec['configuration']>;

/** Only a plan-only run may supply its own configuration (T1.3). */
function selectSource({ type }: RunPin, { workspace, run }: PinnedSpecs): Source {
  if (run.configuration === undefined) return workspace.configuration;
  if (type === 'plan_only') return run.configuration;
  throw new OperationRefused({
    reason: 'InvalidConfiguration',
    message: `a ${type} run uses its workspace's configuration; only a plan_only run may supply its own`,
  });
}

async function fetchConfiguration(
  { files, configMapRef, git, archive }: Source,
  context: FetchContext,
): Promise<{ entries: SourceEntry[]; commit?: string }> {
  const { reader, folder, egress, env, signal, pauseMs = PAUSE_MS } = context;
  if (files !== undefined)
    return { entries: Object.entries(files).map(([path, text]) => createInMemoryFile(path, text)) };
  if (configMapRef !== undefined) {
    const found = await reader.configMap(configMapRef.name, 'which holds the configuration');
    return { entries: [...found].map(([path, bytes]) => createInMemoryFile(path, bytes)) };
  }
  if (archive !== undefined) {
    const file = join(folder, 'download');
    await withFetchRetries(() => downloadArchive(archive, { egress, file, signal }), { pauseMs, signal });
    return { entries: await unpackEntries([await decompressArchive(file)], folder) };
  }
  if (git === undefined)
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: 'configuration must set one of files, configMapRef, git or archive',
    });
  const credentials = await readGitCredentials(git, reader);
  const { commit, tars } = await withFetchRetries(
    async (attempt) => {
      const own = join(folder, `git-${attempt}`);
      await createPrivateFolder(own);
      const source = { url: git.url, ref: git.ref, ...(credentials !== undefined && { credentials }) };
      return fetchWithSubmodules(source, { egress, folder: own, env, signal });
    },
    { pauseMs, signal },
  );
  return { entries: await unpackEntries(tars, folder), commit };
}

async function readGitCredentials(
  { url, credentialsSecretRef }: NonNullable<Source['git']>,
  reader: AccountReader,
): Promise<{ username: string; password: string } | undefined> {
  if (credentialsSecretRef === undefined) return undefined;
  const { hostname } = new URL(url);
  const { name } = credentialsSecretRef;
  const read = (key: string): Promise<string> =>
    reader.secretKey({ name, key }, 'which holds the git credentials', hostname);
  return { username: await read('username'), password: await read('password') };
}

/** @throws Refused `InvalidArchive` */
async function unpackEntries(tars: readonly string[], folder: string): Promise<SourceEntry[]> {
  const entries: SourceEntry[] = [];
  for (const [index, tar] of tars.entries()) {
    // Each archive has its own directory, so that none is written through the links of another.
    const tree = join(folder, `tree-${index}`);
    await createPrivateFolder(tree);
    throwIfRefusal(await unpackArchive(tar, tree));
    entries.push(...(await listSourceEntries(tree)));
    checkTotalSize(entries);
  }
  return entries;
}

function checkTotalSize(entries: readonly SourceEntry[]): void {
  const bytes = entries.reduce((sum, entry) => sum + (entry.kind === 'file' ? entry.size : 0), 0);
  if (bytes > MAX_ARCHIVE_BYTES)
    throw new OperationRefused({
      reason: 'TooLarge',
      message: `the configuration is ${bytes} bytes; the limit is ${MAX_ARCHIVE_BYTES}`,
    });
}
