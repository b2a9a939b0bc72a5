import type { Command } from 'commander';
import { addExamples, type Perform, yesOption } from '../../core/commands/shared.js';
import type { LockOptions } from '../work/lock.js';

/** `drover tf lock|unlock|resolve WORKSPACE`. */
export function addTfLock(tf: Command, perform: Perform): void {
  const lock = tf
    .command('lock')
    .summary('lock a workspace: no run begins, plans included')
    .description(
      'Locks a workspace: nothing is granted, plans included, and no apply begins. What runs already goes on to its next step of that kind.',
    )
    .argument('<workspace>', 'name of the workspace')
    .option('--reason <text>', 'why; shown to whoever waits')
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).setLock(context, true, workspace, options),
      ),
    );
  addExamples(lock, [['tf lock network --reason "change freeze until Monday"', 'hold everything back']]);
  const unlock = tf
    .command('unlock')
    .summary('unlock a workspace')
    .description(
      'Takes the lock of a workspace off that "lock" has put on. The lock of an engine is taken off by "tf state unlock".',
    )
    .argument('<workspace>', 'name of the workspace')
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).setLock(context, false, workspace, options),
      ),
    );
  addExamples(unlock, [['tf unlock network', 'let runs go on']]);
  const resolve = tf
    .command('resolve')
    .summary('say that what an apply of unknown end has left is settled')
    .description(
      'Says that what an apply of unknown end has left is settled, or that a restored state was looked at: the workspace goes on. Use it where no reconcile run can find out.',
    )
    .argument('<workspace>', 'name of the workspace')
    .requiredOption('--reason <text>', 'what was found, and what was done about it')
    .addOption(yesOption())
    .action((workspace: string, options: LockOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/lock.js')).resolve(context, workspace, options),
      ),
    );
  addExamples(resolve, [
    [
      'tf resolve network --reason "imported both addresses by hand"',
      'after needs_reconcile, StateWentBack or FormerState',
    ],
  ]);
}
