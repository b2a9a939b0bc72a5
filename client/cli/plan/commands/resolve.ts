import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import { PAUSE_ANSWERS } from '../pause-answers.js';
import type { ResolveOptions } from '../work/resolve.js';

/** `drover retry|skip|abort EXECUTION`: resolves a run that is paused after a failure (onFailure: Pause). */
export function addResolve(program: Command, perform: CommandRunner): void {
  for (const answer of ['retry', 'skip', 'abort'] as const) {
    const { summary, effect } = PAUSE_ANSWERS[answer];
    const command = program
      .command(answer)
      .summary(summary)
      .description(`Resolve a run that is paused after a failure (onFailure: Pause). ${effect}`)
      .argument('<execution>', 'name of the execution')
      .option('--stage <name>', 'apply only to this stage (default: all paused stages)')
      .option('--reason <text>', 'reason to record with the run')
      .addOption(yesOption())
      .action((execution: string, options: ResolveOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/resolve.js')).resolvePausedRun(context, answer, execution, options),
        ),
      );
    addExamples(command, [[`${answer} shop-switchover-x7k2p --stage promote`, summary]]);
  }
}
