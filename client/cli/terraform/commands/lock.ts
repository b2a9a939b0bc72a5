import type { Command } from 'commander';
import { addExamples, changeCauseOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { LockOptions } from '../work/lock.js';

/** `drover tf lock|unlock|resolve WORKSPACE`. */
export function addTfLock(tf: Command, perform: CommandRunner): void {
  const lock = tf
    .command('lock')
    .summary('lock a workspace to block all runs, including plans')
    .description(
      'Lock a workspace. No run gets its turn, not even a plan, and no apply starts. A run in progress continues until it reaches the next such step.',
    )
    .argument('<workspace>', 'name of the workspace')
    .option('--reason <text>', 'reason for the lock, shown on waiting runs')
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).setWorkspaceLock(context, true, workspace, options),
      ),
    );
  addExamples(lock, [
    ['tf lock network --reason "change freeze until Monday"', 'block all runs during a change freeze'],
  ]);
  const unlock = tf
    .command('unlock')
    .summary('unlock a workspace')
    .description(
      'Remove the workspace lock that "tf lock" set. To remove a state lock held by an engine, use "tf state unlock".',
    )
    .argument('<workspace>', 'name of the workspace')
    .addOption(changeCauseOption())
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).setWorkspaceLock(context, false, workspace, options),
      ),
    );
  addExamples(unlock, [['tf unlock network', 'let waiting runs continue']]);
  const resolve = tf
    .command('resolve')
    .summary('mark an apply with an unknown outcome as settled')
    .description(
      'Confirm that you have settled an apply with an unknown outcome, or reviewed a restored state, so that the workspace can continue. Use this when a reconcile run cannot determine the outcome.',
    )
    .argument('<workspace>', 'name of the workspace')
    .requiredOption('--reason <text>', 'what you found and what you did about it')
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).resolveWorkspace(context, workspace, options),
      ),
    );
  addExamples(resolve, [
    [
      'tf resolve network --reason "imported both addresses by hand"',
      'unblock a workspace after needs_reconcile, StateWentBack or FormerState',
    ],
  ]);
}
