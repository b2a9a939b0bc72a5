import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { UninstallOptions } from '../work/uninstall.js';

export function addUninstall(program: Command, perform: CommandRunner): void {
  const command = program
    .command('uninstall')
    .summary('remove Drover from a cluster')
    .description(
      'Remove Drover from a cluster, in an order that leaves no object stuck terminating: the bridge and worker, the webhooks, the finalizers, and then the CRDs with all plans, workflows and executions. Fails if runs are in progress, unless you cancel or abandon them. Resources created by actions are not deleted.',
    )
    .option('--cancel-runs', 'cancel runs in progress and wait for them to finish')
    .option('--abandon-runs', 'continue even if runs are in progress, leaving them unmanaged')
    .option('--ignore-bridge', 'continue even if a bridge is still running (it will recreate its webhooks)')
    .option('--keep-kinds', 'keep the CRDs and their objects, for example for another controller')
    .option('--timeout <seconds>', 'how long to wait for cancelled runs to finish', '600')
    .addOption(yesOption())
    .action((options: UninstallOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/uninstall.js')).runUninstallCommand(context, options),
      ),
    );
  addExamples(command, [
    ['uninstall', 'Show what would be removed and ask for confirmation'],
    ['uninstall --cancel-runs --yes', 'Cancel all runs and remove everything'],
    ['uninstall --keep-kinds', 'Hand plans over to another controller'],
  ]);
}
