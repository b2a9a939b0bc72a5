import type { Command } from 'commander';
import { addExamples, type Perform, yesOption } from '../../core/commands/shared.js';
import type { StopOptions } from '../work/stop.js';

/** `drover tf cancel|kill|release RUN`. */
export function addTfStop(tf: Command, perform: Perform): void {
  const add = (
    verb: 'cancel' | 'kill' | 'release',
    summary: string,
    description: string,
    more: (command: Command) => void,
  ): Command => {
    const command = tf.command(verb).summary(summary).description(description);
    command.argument('<run>', 'name of the run');
    more(command);
    return command
      .addOption(yesOption())
      .action((run: string, options: StopOptions, self: Command) =>
        perform(self, async (context) => (await import('../work/stop.js')).stop(context, verb, run, options)),
      );
  };
  addExamples(
    add(
      'cancel',
      'cancel a run',
      'Cancels a run: before its apply at once, its plan is interrupted. An apply goes on unless --interrupt is given: then its engine is told to stop, once; it ends what it has begun, and its state is saved.',
      (command) => command.option('--interrupt', 'also tell the engine of an apply to stop'),
    ),
    [
      ['tf cancel network-x7k2p', 'stop a run before its apply'],
      ['tf cancel network-x7k2p --interrupt', 'stop an apply that goes on'],
      ['kubectl annotate tfr network-x7k2p iac.drover.dev/cancel=true', 'the same without this command'],
    ],
  );
  addExamples(
    add(
      'kill',
      'kill the engine of an apply that was told to stop and does not',
      'Kills the engine of an apply, a minute after its interrupt at the earliest. What it was doing is not known then: the run ends apply_unknown, and a reconcile run finds out.',
      (command) => command.requiredOption('--reason <text>', 'why; kept in status'),
    ),
    [['tf kill network-x7k2p --reason "the provider hangs"', 'the last way to stop an apply']],
  );
  addExamples(
    add(
      'release',
      'end a run whose host is gone for good',
      'Ends a run whose host does not answer any more. Your word counts as proof that its engine is dead: if it lives after all, it interrupts itself, and what it brings is kept apart. The newest state that was stored counts.',
      (command) => command.requiredOption('--reason <text>', 'how you know; kept in status'),
    ),
    [['tf release network-x7k2p --reason "node 7 was scrapped"', 'after HostSilent, once the host is gone']],
  );
}
