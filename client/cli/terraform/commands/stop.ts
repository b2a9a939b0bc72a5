import type { Command } from 'commander';
import { addExamples, changeCauseOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { StopOptions } from '../work/stop.js';
import { addWatchOptions } from '../../core/watch-options.js';

/** `drover tf cancel|kill|release RUN`. */
export function addTfStop(tf: Command, perform: CommandRunner): void {
  const add = (
    verb: 'cancel' | 'kill' | 'release',
    summary: string,
    description: string,
    configure: (command: Command) => void,
  ): Command => {
    const command = tf.command(verb).summary(summary).description(description);
    command.argument('<run>', 'name of the run');
    configure(command);
    return addWatchOptions(command)
      .addOption(yesOption())
      .action((run: string, options: StopOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/stop.js')).stopTfRun(context, verb, run, options),
        ),
      );
  };
  addExamples(
    add(
      'cancel',
      'cancel a run',
      'Cancel a run. Before the apply, the run is cancelled immediately and its plan is interrupted. An apply in progress continues unless you pass --interrupt, which interrupts the engine once: it finishes the operations it has started, and its state is saved.',
      (command) =>
        command.option('--interrupt', 'also interrupt an apply in progress').addOption(changeCauseOption()),
    ),
    [
      ['tf cancel network-x7k2p', 'cancel a run before its apply'],
      ['tf cancel network-x7k2p --interrupt', 'interrupt an apply in progress'],
      ['kubectl annotate tfr network-x7k2p iac.drover.dev/cancel=true', 'do the same with kubectl'],
    ],
  );
  addExamples(
    add(
      'kill',
      'kill the engine of an apply that ignores an interrupt',
      'Kill the engine of an apply, no sooner than one minute after it was interrupted. The outcome of its operations in progress is then unknown: the run ends as apply_unknown, and a reconcile run determines what happened.',
      (command) =>
        command.requiredOption('--reason <text>', 'reason for the kill, recorded in the status of the run'),
    ),
    [['tf kill network-x7k2p --reason "the provider hangs"', 'stop an apply as a last resort']],
  );
  addExamples(
    add(
      'release',
      'end a run whose host is permanently gone',
      'End a run whose host no longer responds. Your request is accepted as proof that the engine is dead. If the engine is still running, it interrupts itself and any state that it uploads is stored separately. The latest stored state remains the current one.',
      (command) =>
        command.requiredOption(
          '--reason <text>',
          'how you know that the host is gone, recorded in the status of the run',
        ),
    ),
    [
      [
        'tf release network-x7k2p --reason "node 7 was scrapped"',
        'release a HostSilent run whose host is gone',
      ],
    ],
  );
}
