/** Passes variables to the engine. Later arguments override earlier ones (T19.3, T19.7). */
import { realpath, stat, writeFile } from 'node:fs/promises';
import { join, posix, relative } from 'node:path';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import { passUndeclaredAsText, renderVariableFiles } from '../../../api/terraform/variables.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import type { OperationContext } from './context.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { readConfigFiles } from './work-folder.js';

/**
 * Returns the arguments for the workspace's var-files, followed by those for the variables, which it writes to files.
 *
 * @param folder the engine's working directory
 * @param prefix starts the names of those files
 * @throws OperationRefused `InvalidVarFile`
 */
export async function prepareVariableArguments(
  context: OperationContext,
  folder: string,
  given: readonly Variable[],
  prefix = 'variables',
): Promise<string[]> {
  const { varFiles = [] } = context.order.operation.options ?? {};
  for (const [index, file] of varFiles.entries()) {
    const problem = await findVarFileProblem(context, folder, file);
    if (problem === undefined) continue;
    const message = `spec.varFiles[${index}] is ${JSON.stringify(file)}, ${problem}`;
    throw new OperationRefused({ reason: 'InvalidVarFile', message });
  }
  const variables = given.some(({ valueFormat }) => valueFormat === 'auto')
    ? passUndeclaredAsText(given, await readConfigFiles(folder))
    : given;
  const written = await Promise.all(
    renderVariableFiles(variables).map(async (text, index) => {
      const file = join(context.paths.root, `${prefix}-${index + 1}.tfvars`);
      await writeFile(file, text, { mode: PRIVATE_FILE });
      return file;
    }),
  );
  return [
    ...[...varFiles, ...written].map((file) => `-var-file=${file}`),
    // Only this option lets the engine choose between text and HCL by the declared type and also overrides files.
    ...variables.flatMap(({ key, value, valueFormat }) =>
      valueFormat === 'auto' ? `-var=${key}=${value}` : [],
    ),
  ];
}

async function findVarFileProblem(
  { paths, order }: OperationContext,
  folder: string,
  file: string,
): Promise<string | undefined> {
  // Not normalized, so that `..` after a link is resolved as it will be for the engine.
  const real = await realpath(posix.isAbsolute(file) ? file : `${folder}/${file}`).catch(() => undefined);
  if (real === undefined) {
    const path = JSON.stringify(posix.join(order.operation.workdir, file));
    return `but the configuration has no file ${path}; the path is relative to workdir, and the file must be committed and not excluded by .terraformignore`;
  }
  if (relative(await realpath(paths.work), real).split('/')[0] === '..')
    return 'which is outside the configuration; use a file in the configuration';
  return (await stat(real)).isFile() ? undefined : 'which is a directory; list each file';
}
