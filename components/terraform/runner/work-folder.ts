/** Creates the engine's working directory, which contains only the snapshot's configuration (T5.1, T5.3, T8.1). */
import { createReadStream, createWriteStream } from 'node:fs';
import { chmod, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { CONFIGURATION_RULES, PLAN_DIRECTORY_RULES } from '../../../api/terraform/source/archive.js';
import {
  validateConfigFiles,
  isConfigFile,
  type ConfigFile,
} from '../../../api/terraform/source/config-scan.js';
import { canonicalJson } from '../../../api/core/json.js';
import { CHECKOUT_FOLDER, unpackArchive } from '../../../shared/terraform/operation/archive-files.js';
import type { OperationContext } from './context.js';
import { folderPaths, readTextIfExists, resolveWorkdir } from '../../../shared/terraform/operation/folder.js';
import { PRIVATE_FILE, createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import { fetchArtefact } from './inputs.js';
import { writeBackendOverride } from '../../../shared/terraform/operation/local-backend.js';
import { digestPlanDirectory } from './plan-directory.js';
import { OperationRefused, throwIfRefusal } from '../../../shared/terraform/operation/refused.js';

/** The dependency lock file, which records the selected providers. */
export const LOCK_FILE = '.terraform.lock.hcl';

/**
 * Downloads and unpacks the plan's directory if the operation has one, and otherwise the configuration.
 *
 * @returns the engine's working directory
 */
export async function createWorkFolder(context: OperationContext): Promise<string> {
  const { order, paths, log } = context;
  const archive = join(paths.root, 'archive.tar');
  const isPlanned = await fetchPlanDirectory(context, archive);
  if (!isPlanned && !(await fetchArtefact(context, 'archive', archive))) {
    throw new OperationRefused({ reason: 'FetchFailed', message: 'the operation has no configuration' });
  }
  await rm(paths.work, { recursive: true, force: true });
  await createPrivateFolder(paths.work);
  await chmod(paths.work, CHECKOUT_FOLDER);
  const { leftOut } = throwIfRefusal(
    await unpackArchive(archive, paths.work, isPlanned ? PLAN_DIRECTORY_RULES : CONFIGURATION_RULES),
  );
  await rm(archive);
  if (leftOut.length > 0) log.info({ leftOut }, 'skipped engine-generated files in the configuration');
  const folder = await resolveWorkdir(paths.work, order.operation.workdir);
  const { options } = order.operation;
  const refusal = validateConfigFiles(await readConfigFiles(folder), options);
  if (refusal !== undefined) throw new OperationRefused(refusal);
  // A plan's directory already contains the override.
  if (options?.overrideBackend === true && !isPlanned) await writeBackendOverride(folder);
  return folder;
}

/** Downloads the plan's directory as a tar file. @returns whether the operation has one */
async function fetchPlanDirectory(context: OperationContext, tar: string): Promise<boolean> {
  const compressed = `${tar}.gz`;
  if (!(await fetchArtefact(context, 'planDirectory', compressed))) return false;
  await pipeline(
    createReadStream(compressed),
    createGunzip(),
    createWriteStream(tar, { mode: PRIVATE_FILE }),
  );
  await rm(compressed);
  return true;
}

export async function readConfigFiles(folder: string): Promise<ConfigFile[]> {
  const names = (await readdir(folder)).filter(isConfigFile);
  return Promise.all(
    names.map(async (name) => ({ name, text: await readFile(join(folder, name), 'utf8').catch(() => '') })),
  );
}

/**
 * Describes the inputs of a work folder. Two descriptions are equal only if the folder can be reused without a download
 * or `init`.
 */
const describeInputs = ({ order }: OperationContext, made: WorkFolderInputs): string =>
  canonicalJson({
    archive: order.operation.inputs.archive ?? null,
    workdir: order.operation.workdir,
    lockFile: made.planLockFile ?? null,
    engine: made.engineDigest,
    ...(made.planDirectory !== undefined && {
      directory: made.planDirectory,
      content: made.contentDigest ?? null,
    }),
  });

/** Digests. A plan of an earlier release has neither `planDirectory` nor `contentDigest`. */
interface WorkFolderInputs {
  engineDigest: string;
  planLockFile?: string;
  planDirectory?: string;
  contentDigest?: string;
}

/** Records the inputs of the work folder after a plan has been created in it. */
export async function recordWorkFolderInputs(
  context: OperationContext,
  made: WorkFolderInputs,
): Promise<void> {
  await writeFile(context.paths.made, describeInputs(context, made), { mode: PRIVATE_FILE });
}

/**
 * Reuses the work folder of a plan of the same run on this host if it is still as the plan stored it (T8.1). The folder
 * is not moved, so paths in the plan's values stay valid.
 *
 * @returns the engine's working directory, or undefined if there is no such folder
 */
export async function reusePlanFolder(
  context: OperationContext,
  engineDigest: string,
): Promise<string | undefined> {
  const { order, paths } = context;
  const { run, inputs, workdir } = order.operation;
  const parent = join(paths.root, '..');
  for (const name of await readdir(parent)) {
    if (!name.startsWith(`${run}-plan-`)) continue;
    const { made, work } = folderPaths(join(parent, name));
    const recorded = await readTextIfExists(made);
    if (recorded === undefined) continue;
    // A folder that cannot be read is restored from the server, like one that has changed.
    const contentDigest = await resolveWorkdir(work, workdir)
      .then((folder) => digestPlanDirectory({ work, folder }))
      .catch(() => undefined);
    if (recorded !== describeInputs(context, { ...inputs, engineDigest, contentDigest })) continue;
    await rm(paths.work, { recursive: true, force: true });
    await symlink(work, paths.work);
    return resolveWorkdir(paths.work, workdir);
  }
  return undefined;
}
