/** Creates the engine's working directory, which contains only the snapshot's configuration (T5.1, T5.3, T8.1). */
import { chmod, readFile, readdir, realpath, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { validateConfigFiles, isConfigFile, type ConfigFile } from '../../../api/terraform/config-scan.js';
import { canonicalJson } from '../../../api/core/json.js';
import type { Variable } from '../../../api/terraform/operation-terms.js';
import { renderVariableFiles } from '../../../api/terraform/variables.js';
import { CHECKOUT_FOLDER, unpackArchive } from './archive-files.js';
import type { OperationContext } from './context.js';
import { folderPaths, readTextIfExists } from './folder.js';
import { PRIVATE_FILE, createPrivateFolder } from '../shared/durable-files.js';
import { fetchArtefact } from './inputs.js';
import { OperationRefused, throwIfRefusal } from './refused.js';

/** The dependency lock file, which records the selected providers. */
export const LOCK_FILE = '.terraform.lock.hcl';

/** Downloads and unpacks the configuration. @returns the engine's working directory */
export async function createWorkFolder(context: OperationContext): Promise<string> {
  const { order, paths, log } = context;
  const archive = join(paths.root, 'archive.tar');
  if (!(await fetchArtefact(context, 'archive', archive))) {
    throw new OperationRefused({ reason: 'FetchFailed', message: 'the operation has no configuration' });
  }
  await rm(paths.work, { recursive: true, force: true });
  await createPrivateFolder(paths.work);
  await chmod(paths.work, CHECKOUT_FOLDER);
  const { leftOut } = throwIfRefusal(await unpackArchive(archive, paths.work));
  await rm(archive);
  if (leftOut.length > 0) log.info({ leftOut }, 'skipped engine-generated files in the configuration');
  const folder = await resolveWorkdir(paths.work, order.operation.workdir);
  const refusal = validateConfigFiles(await readConfigFiles(folder));
  if (refusal !== undefined) throw new OperationRefused(refusal);
  return folder;
}

/** Resolves the requested working directory inside the configuration. */
export async function resolveWorkdir(work: string, workdir: string): Promise<string> {
  const folder = join(work, workdir);
  const isThere = await stat(folder).then(
    (found) => found.isDirectory(),
    () => false,
  );
  const root = await realpath(work);
  const real = isThere ? await realpath(folder) : undefined;
  if (real === undefined || relative(root, real).startsWith('..')) {
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: `workdir is ${JSON.stringify(workdir)}, but the configuration has no such folder`,
    });
  }
  return real;
}

async function readConfigFiles(folder: string): Promise<ConfigFile[]> {
  const names = (await readdir(folder)).filter(isConfigFile);
  return Promise.all(
    names.map(async (name) => ({ name, text: await readFile(join(folder, name), 'utf8').catch(() => '') })),
  );
}

/** Writes the values of Terraform variables to files. @returns the `-var-file` arguments */
export const writeVariables = (
  { paths }: OperationContext,
  variables: readonly Variable[],
): Promise<string[]> =>
  Promise.all(
    renderVariableFiles(variables).map(async (text, index) => {
      const file = join(paths.root, `variables-${index + 1}.tfvars`);
      await writeFile(file, text, { mode: PRIVATE_FILE });
      return `-var-file=${file}`;
    }),
  );

/**
 * Describes the inputs of a work folder. Two descriptions are equal only if the folder can be reused without a download
 * or `init`.
 */
const describeInputs = (
  { order }: OperationContext,
  lockDigest: string | undefined,
  engine: string,
): string =>
  canonicalJson({
    archive: order.operation.inputs.archive ?? null,
    workdir: order.operation.workdir,
    lockFile: lockDigest ?? null,
    engine,
  });

/** Records the inputs of the work folder after a plan has been created in it. */
export async function recordWorkFolderInputs(
  context: OperationContext,
  made: { lockDigest: string | undefined; engineDigest: string },
): Promise<void> {
  const text = describeInputs(context, made.lockDigest, made.engineDigest);
  await writeFile(context.paths.made, text, { mode: PRIVATE_FILE });
}

/**
 * Reuses the work folder of a plan of the same run on this host if its inputs are identical (T8.1). The folder is not
 * moved, so paths in the plan's values stay valid.
 *
 * @returns the engine's working directory, or undefined if there is no such folder
 */
export async function reusePlanFolder(
  context: OperationContext,
  engineDigest: string,
): Promise<string | undefined> {
  const { order, paths } = context;
  const { run, inputs, workdir } = order.operation;
  const wanted = describeInputs(context, inputs.planLockFile, engineDigest);
  const parent = join(paths.root, '..');
  for (const name of await readdir(parent)) {
    if (!name.startsWith(`${run}-plan-`)) continue;
    const plan = folderPaths(join(parent, name));
    if ((await readTextIfExists(plan.made)) !== wanted) continue;
    await rm(paths.work, { recursive: true, force: true });
    await symlink(plan.work, paths.work);
    return resolveWorkdir(paths.work, workdir);
  }
  return undefined;
}
