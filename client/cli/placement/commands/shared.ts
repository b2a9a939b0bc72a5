import { Option, type Command } from 'commander';
import { usageError } from '../../core/cli-error.js';

export interface SelectionOptions {
  from: string;
  allNamespaces?: boolean;
  selector?: string;
}

/** Adds the two ways to name applications: one with a cluster, or all that use a cluster. */
export const addSelection = (command: Command, cluster: string): Command =>
  command
    .argument('[placement]', 'name of the DRPlacementControl')
    .argument('[cluster]', cluster)
    .option('--from <cluster>', 'instead of the arguments: every application whose source is this cluster')
    .option('-A, --all-namespaces', 'with --from, select from all namespaces')
    .option('-l, --selector <labels>', 'with --from, select by label, such as team=shop,tier!=test');

/**
 * Returns undefined if the command names one application.
 *
 * @throws CliError if it uses neither way, or mixes them
 */
export function readSelection(command: Command): SelectionOptions | undefined {
  const { from, allNamespaces, selector } = command.opts<Partial<SelectionOptions>>();
  if (from !== undefined && command.args.length > 0)
    throw usageError(
      '--from takes no placement or cluster argument, because each application has only one peer',
    );
  // An unset shell variable must not select every application.
  if (selector?.trim() === '') throw usageError('--selector is empty; omit it to select every application');
  if (from !== undefined) return { from, allNamespaces, selector };
  if ((allNamespaces ?? selector) !== undefined) throw usageError('-A and -l need --from CLUSTER');
  const missing = command.registeredArguments[command.args.length];
  if (missing !== undefined)
    throw usageError(
      `missing required argument '${missing.name()}'`,
      'name a placement and a cluster, or use --from CLUSTER',
    );
  return undefined;
}

export const untilOption = (): Option =>
  new Option(
    '--until <state>',
    'state of a placement to wait for: Available (running on the target; default for a failover) or Completed (the peer is also ready)',
  ).choices(['Available', 'Completed']);
