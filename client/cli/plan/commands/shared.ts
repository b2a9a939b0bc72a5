import { type Command, Option } from 'commander';
import { collectRepeatedOption, outputOption, yesOption } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';
import { addWatchOptions } from '../../core/watch-options.js';

/** The options of every command that creates an execution. */
export interface NewExecutionOptions {
  accept?: readonly string[] | undefined;
  name?: string;
  yes?: boolean;
  output?: OutputFormat;
  watch?: boolean;
}

export function addNewExecutionOptions(command: Command): void {
  command.option(
    '--accept <reason:subject>',
    'accept one risk, such as DeletesData:shop/data-db-0; --yes accepts none (repeatable)',
    collectRepeatedOption,
  );
  command.option('--name <name>', 'name of the new execution (default: the plan name with a random suffix)');
  addWatchOptions(command.addOption(yesOption()).addOption(outputOption()));
}

export const readSecretsOption = (): Option =>
  new Option(
    '--read-secrets',
    'let readiness list the Secrets of the protected namespace, which allows reading them',
  );
