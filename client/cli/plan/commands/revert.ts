import type { Command } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { RevertOptions } from '../work/revert.js';
import { addNewExecutionOptions } from './shared.js';

export function addRevert(program: Command, perform: CommandRunner): void {
  const command = program
    .command('revert')
    .summary('undo a run')
    .description(
      'Undo a finished run by creating a DRPlanExecution with operationType Revert. Stages are undone in reverse order. The revert stops at the first failure and can be run again.',
    )
    .argument('<execution>', 'name of the execution to undo')
    .option(
      '--all-attempts',
      'also revert the earlier attempts that the run repeated, newest first (default)',
    )
    .option('--no-all-attempts', 'leave the earlier attempts in effect')
    .option('--dry-run', 'list what would be restored, deleted or left, and every conflict; change nothing')
    .option('--strict', 'with --watch: exit with code 1 if anything remains that you did not skip (default)')
    .option('--no-strict', 'with --watch: exit with code 0 whenever the revert has Succeeded')
    .option('--force', 'revert the run even if a newer run has not been reverted')
    .option(
      '--skip <action>',
      'do not undo this action, given by name or position (repeatable)',
      collectRepeatedOption,
    )
    .option(
      '--skip-all',
      "undo nothing, and end the run's effects for good; needs --reason and the verb override",
    )
    .option(
      '--overwrite <action>',
      "restore this action's prior values even if they have changed since (repeatable)",
      collectRepeatedOption,
    )
    .option('--undo-unknown', 'also undo the actions that a restored or lost run may have taken')
    .option('--reason <text>', 'why you revert the run; stored in the execution')
    .action((execution: string, options: RevertOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/revert.js')).runRevertCommand(context, execution, options),
      ),
    );
  addNewExecutionOptions(command);
  addExamples(command, [
    ['revert shop-switchover-x7k2p --dry-run', 'see what a revert would do'],
    ['revert shop-switchover-x7k2p --watch', 'revert a run and its failed attempts, and watch'],
    [
      "revert shop-switchover-x7k2p --overwrite grow --reason 'the HPA changed replicas'",
      'finish a revert that stopped at a conflict',
    ],
    [
      "revert shop-switchover-x7k2p --skip-all --reason 'west is now home'",
      'make the plan Ready, and change no target',
    ],
  ]);
}
