import type { Command } from 'commander';
import {
  addExamples,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
} from '../../core/commands/shared.js';
import type { UpgradeOptions } from '../work/upgrade.js';

export function addUpgrade(program: Command, perform: CommandRunner): void {
  const command = program
    .command('upgrade')
    .summary('check whether it is safe to upgrade now')
    .description(
      'Inspect the running components and their versions, the CRDs, and the active runs by build and phase. Reports whether the bridge and worker can be upgraded to this release right now, and lists the stored objects that its new rules affect. Nothing is modified. Exits with code 1 if it is not safe.',
    )
    .option('--check', 'run the check and print the result')
    .option(
      '--keep <build>',
      'a build whose workers keep running after the upgrade (repeatable)',
      collectRepeatedOption,
    )
    .addOption(outputOption())
    .action((options: UpgradeOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/upgrade.js')).runUpgradeCommand(context, options),
      ),
    );
  addExamples(command, [
    ['upgrade --check', 'check with the CLI of the new release, before installing its components'],
    [
      'upgrade --check --keep 0.1.0-3f9a60c2b7d1 -o json',
      'assume that the workers of one build keep running, and print JSON',
    ],
  ]);
}
