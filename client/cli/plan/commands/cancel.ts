import { type Command, Option } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { CancelOptions } from '../work/cancel.js';
import { addGroupOptions, readGroup } from './shared.js';

export function addCancel(program: Command, perform: CommandRunner): void {
  const command = program
    .command('cancel')
    .summary('cancel a run')
    .description(
      'Cancel a run. Running actions are interrupted and the remaining actions are skipped. Completed actions are not undone, but can be reverted.',
    )
    .argument('[execution]', 'name of the execution')
    .option('--reason <text>', 'reason to record in the audit trail')
    .option('--force', 'also abort a rollback in progress, and skip finally stages')
    .addOption(
      new Option(
        '--terminate',
        'terminate a stuck run without its cooperation, then wait until its interrupted actions are settled',
      ).conflicts(['force', 'reason']),
    )
    .addOption(
      new Option(
        '--temporal-lost',
        'end an execution whose Temporal is permanently lost (TemporalMismatch); any other execution is cancelled normally',
      ).conflicts(['force', 'reason', 'terminate']),
    )
    .addOption(yesOption())
    .addOption(outputOption())
    .action((execution: string, options: CancelOptions, self: Command) =>
      perform(self, async (context) => {
        const group = await readGroup(self, ['force', 'terminate', 'temporalLost', 'output']);
        return group === undefined
          ? (await import('../work/cancel.js')).runCancelCommand(context, execution, options)
          : (await import('../moves/steer-moves.js')).cancelGroup(context, group, options);
      }),
    );
  addGroupOptions(command);
  addExamples(command, [
    ['cancel shop-switchover-x7k2p --reason "wrong site"', 'cancel a run and record the reason'],
    ['cancel shop-switchover-x7k2p --terminate', 'terminate a run that no worker can resume'],
    ['cancel shop-switchover-x7k2p --temporal-lost', 'end a run whose Temporal data is lost'],
    [
      'kubectl annotate drpx shop-switchover-x7k2p dr.bkbcs.tencent.com/cancel=true',
      'do the same with kubectl',
    ],
  ]);
}
