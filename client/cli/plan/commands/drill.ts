import type { Command } from 'commander';
import {
  addExamples,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
  yesOption,
} from '../../core/commands/shared.js';
import type { RunOptions } from '../work/run.js';
import { addWatchOptions } from '../../core/watch-options.js';

export function addDrill(program: Command, perform: CommandRunner): void {
  const command = program
    .command('drill')
    .summary('rehearse a plan inside its fence')
    .description(
      "Run a fenced drill: the plan's actions can write only to what spec.drill.fence lists, and are undone afterwards. A plan without spec.drill is refused.",
    )
    .argument('<plan>', 'name of the plan')
    .option('-p, --param <name=value>', 'set a parameter for this drill (repeatable)', collectRepeatedOption)
    .option('--name <name>', 'name of the execution (default: the plan name with a random suffix)')
    .option('--reason <text>', 'why you run the drill; stored in the execution')
    .addOption(yesOption())
    .addOption(outputOption())
    .action((plan: string, options: RunOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/run.js')).executePlanCommand(context, plan, {
          ...options,
          runMode: 'Drill',
          requireFence: true,
        }),
      ),
    );
  addWatchOptions(command);
  addExamples(command, [['drill shop-switchover --watch', 'rehearse a plan and watch the progress']]);
}
