import { Option, type Command } from 'commander';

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

export const untilOption = (): Option =>
  new Option(
    '--until <state>',
    'state of a placement to wait for: Available (running on the target; default for a failover) or Completed (the peer is also ready)',
  ).choices(['Available', 'Completed']);
