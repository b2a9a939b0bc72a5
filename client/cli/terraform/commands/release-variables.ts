import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { ReleaseVariablesOptions } from '../work/release-variables.js';

/** `drover tf release-variables WORKSPACE`. */
export function addTfReleaseVariables(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('release-variables')
    .summary('stop using the variables that a recovery has applied')
    .description(
      "A workspace keeps the variables that a DR plan has applied, until their undo. Release them to return to the workspace's own values. This starts no run, but the next one may destroy what the recovery has built.",
    )
    .argument('<workspace>', 'name of the workspace')
    .option(
      '--variable <name>',
      'release only this variable (repeatable)',
      (key: string, keys?: string[]) => [...(keys ?? []), key],
    )
    .requiredOption('--reason <text>', 'why the values are no longer needed')
    .addOption(yesOption())
    .action((workspace: string, options: ReleaseVariablesOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/release-variables.js')).releaseVariables(context, workspace, options),
      ),
    );
  addExamples(command, [
    [
      'tf release-variables site --variable active --reason "failed back by hand"',
      "return to the workspace's own value",
    ],
  ]);
}
