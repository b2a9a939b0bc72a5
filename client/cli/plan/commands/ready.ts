import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { ReadyOptions } from '../work/ready.js';
import { addGroupOptions, readGroup } from './shared.js';

export function addReady(program: Command, perform: CommandRunner): void {
  const command = program
    .command('ready')
    .summary("show a plan's readiness checks")
    .description(
      'Show the latest readiness checks of a plan that has spec.readiness. Exits with code 1 unless the condition RecoveryReady is True and EffectsHold is not False. If an application owns the plan, wait until the plan exists, and also require that the application is Ready.',
    )
    .argument('[plan]', 'name of the plan')
    .option(
      '--now',
      'request a new evaluation and wait for it (requires permission to run or patch the plan)',
    );
  addGroupOptions(command)
    .addOption(outputOption())
    .action((plan: string, options: ReadyOptions, self: Command) =>
      perform(self, async (context) => {
        const group = await readGroup(self);
        const { showReadiness, showSiteReadiness } = await import('../work/ready.js');
        return group === undefined
          ? showReadiness(context, plan, options)
          : showSiteReadiness(context, group, options);
      }),
    );
  addExamples(command, [
    ['ready shop-switchover', 'show the result of the latest evaluation'],
    ['ready shop-switchover --now', 'check again, for example after granting a permission'],
    ['ready --from site-a -A', 'show whether every application could leave a site'],
  ]);
}
