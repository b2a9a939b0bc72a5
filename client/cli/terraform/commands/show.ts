import type { Command } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { ServerOptions } from '../server/access.js';
import { addServerOptions } from './shared.js';

/** `drover tf show RUN`. */
export function addTfShow(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('show')
    .summary('print the plan of a run, with its attribute changes')
    .description(
      "Print the engine's own text of a run's plan: the attributes that change, and what forces a replacement. Sensitive values are masked. It requires the same permission as reading logs.",
    )
    .argument('<run>', 'name of the run');
  addServerOptions(command).action((run: string, options: ServerOptions, self: Command) =>
    perform(self, async (context) => (await import('../work/show.js')).showTfPlan(context, run, options)),
  );
  addExamples(command, [['tf show network-x7k2p', 'read a plan before you approve it']]);
}
