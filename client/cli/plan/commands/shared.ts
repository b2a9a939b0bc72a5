import { type Command, Option } from 'commander';
import { collectRepeatedOption, outputOption, yesOption } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';
import { addWatchOptions } from '../../core/watch-options.js';
import type { GroupOptions } from '../moves/group-flags.js';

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

/** The flags with which a command takes the moves of all applications that leave a site (O12.17). */
export const FROM_OPTION = [
  '--from <site>',
  'instead of the argument: the move of every application whose source is this site',
] as const;

export const addGroupOptions = (command: Command): Command =>
  command
    .option(...FROM_OPTION)
    .option('-A, --all-namespaces', 'with --from, select applications from all namespaces')
    .option('-l, --selector <labels>', 'with --from, select applications by label, such as team=shop');

export const readGroup = async (
  command: Command,
  single?: readonly string[],
): Promise<GroupOptions | undefined> =>
  (await import('../moves/group-flags.js')).parseGroupFlags(command, single);
