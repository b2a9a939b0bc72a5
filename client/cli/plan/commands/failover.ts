import { type Command, Option } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { FailoverOptions } from '../moves/failover.js';
import { addGroupOptions, addNewExecutionOptions, readGroup } from './shared.js';

export function addFailover(program: Command, perform: CommandRunner): void {
  const command = program
    .command('failover')
    .summary('move one application, or all of a site, to the other site')
    .description(
      'Run the plan that moves a DRApplication. Repeating the command starts what is missing, and continues the moves that have failed.',
    )
    .argument('[application]', 'name of the application')
    .option('--to <site>', 'the site to move to');
  addGroupOptions(command)
    .addOption(
      new Option('--run-mode <mode>', 'run mode; an Emergency run does not need the old site').choices([
        'Planned',
        'Emergency',
      ]),
    )
    .option('--reason <text>', 'why you move; stored in each execution')
    .option('--preempt', 'with --run-mode Emergency and --reason: take the plan from a Planned run')
    .option('--dry-run', 'change nothing: preview one move, or list what would move with --from')
    .action((name: string, options: FailoverOptions, self: Command) =>
      perform(self, async (context) => {
        const group = await readGroup(self, ['to', 'accept', 'name', 'output']);
        const work = await import('../moves/failover.js');
        return group === undefined
          ? work.moveApplication(context, name, options)
          : work.moveGroup(context, group, options);
      }),
    );
  addNewExecutionOptions(command);
  addExamples(command, [
    ['failover shop --to site-b --watch', 'move one application'],
    ['failover --from site-a -A --dry-run', 'list what would move, and what cannot'],
    ['failover --from site-a -A --run-mode Emergency', 'site-a is lost: move all of its applications'],
  ]);
}
