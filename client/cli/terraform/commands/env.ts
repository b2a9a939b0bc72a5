import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { EnvOptions } from '../work/env.js';
import { addServerOptions } from './shared.js';

/** `drover tf env WORKSPACE`. */
export function addTfEnv(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('env')
    .summary('configure a local engine to use the state of a workspace')
    .description(
      'Print the settings that an engine on this machine needs to use the state of a workspace, for example for "state rm", "import" or troubleshooting: environment variables with a one-hour token, and the backend block as a comment. Runs wait while the engine holds the workspace lock.',
    )
    .argument('<workspace>', 'name of the workspace')
    .option('--block', 'print only the backend block, for a file in the configuration directory')
    .addOption(outputOption());
  addServerOptions(command).action((workspace: string, options: EnvOptions, self: Command) =>
    perform(self, async (context) =>
      (await import('../work/env.js')).printTfEnv(context, workspace, options),
    ),
  );
  addExamples(command, [
    [
      'tf env network --block > backend_override.tf',
      'write the backend block to the configuration directory',
    ],
    ['tf env network --account me', 'print the variables; use eval "$(…)" to set them in a shell'],
  ]);
}
