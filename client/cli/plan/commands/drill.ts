import type { Command } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { RunOptions } from '../work/run.js';
import { addNewExecutionOptions } from './shared.js';

export function addDrill(program: Command, perform: CommandRunner): void {
  const command = program
    .command('drill')
    .summary('rehearse a plan inside its fence')
    .description(
      "Run a fenced drill: the plan's actions can write only to what spec.drill.fence lists, and are undone afterwards. A plan without spec.drill is refused.",
    )
    .argument('<plan>', 'name of the plan')
    .option('-p, --param <name=value>', 'set a parameter for this drill (repeatable)', collectRepeatedOption)
    .option('--reason <text>', 'why you run the drill; stored in the execution')
    .action((plan: string, options: RunOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/run.js')).executePlanCommand(context, plan, {
          ...options,
          runMode: 'Drill',
        }),
      ),
    );
  addNewExecutionOptions(command);
  addExamples(command, [['drill shop-switchover --watch', 'rehearse a plan and watch the progress']]);
}
