import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errorMessage } from '../../../../api/core/errors.js';
import type { Operator } from '../../../../api/task-flow/operator.js';
import { generateOperatorFiles } from '../../../../components/task-flow/kit/generate/files.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';

/** Writes the CRDs, RBAC and reference that are generated from an operator's definitions. */
export async function generateOperator(
  { options, terminal }: CommandContext,
  module: string,
  folder: string,
): Promise<number> {
  const { default: operator } = (await import(pathToFileURL(module).href).catch((cause: unknown) => {
    throw new CliError(`cannot load ${module}: ${errorMessage(cause)}`, { cause });
  })) as { default?: Operator };
  if (operator?.definitions === undefined)
    throw new CliError(`${module} does not export an operator`, {
      hints: ['add: export default defineOperator({ … })'],
    });
  await mkdir(folder, { recursive: true });
  for (const [name, text] of Object.entries(
    generateOperatorFiles(operator, options.namespace ?? 'drover-system'),
  )) {
    await writeFile(join(folder, name), text);
    terminal.out(`wrote ${join(folder, name)}`);
  }
  return EXIT.ok;
}
