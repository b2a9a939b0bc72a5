import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { EnvOptions } from '../work/env.js';
import { addServerOptions } from './shared.js';

/** `drover tf env WORKSPACE`. */
export function addTfEnv(tf: Command, perform: Perform): void {
  const command = tf
    .command('env')
    .summary("let an engine of your own work on a workspace's state")
    .description(
      'Prints what an engine on this machine needs to work on the state of a workspace, for "state rm", "import" or a look at night: variables with a token for an hour, and the backend block as a comment. The engine takes the lock of the workspace: runs wait meanwhile.',
    )
    .argument('<workspace>', 'name of the workspace')
    .option('--block', 'only the backend block, for a file beside the configuration')
    .addOption(outputOption());
  addServerOptions(command).action((workspace: string, options: EnvOptions, self: Command) =>
    perform(self, async (context) => (await import('../work/env.js')).env(context, workspace, options)),
  );
  addExamples(command, [
    ['tf env network --block > backend_override.tf', 'the block, into the folder of the configuration'],
    ['tf env network --account me', 'the variables: eval "$(…)" sets them in a shell'],
  ]);
}
