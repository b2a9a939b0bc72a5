import type { Command } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';

export function addExplain(program: Command, perform: CommandRunner): void {
  const command = program
    .command('explain')
    .summary('explain why a run waits or failed, and what to do next')
    .description(
      'Explain the state of an execution, plan or trigger: what it waits for, what is wrong, the cause and the fix of each problem, and the commands that continue it. If objects of several kinds have the name, all of them are explained. The exit code is 0 whatever the state is.',
    )
    .argument('<name>', 'NAME, execution/NAME, plan/NAME or trigger/NAME')
    .action((name: string, _options: object, self: Command) =>
      perform(self, async (context) => (await import('../work/explain.js')).runExplainCommand(context, name)),
    );
  addExamples(command, [
    ['explain shop-switchover-x7k2p', 'find out why a run is waiting or has failed'],
    ['explain plan/shop-switchover', 'find out why a plan is invalid or not ready for a recovery'],
  ]);
}
