import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { AdoptOptions } from '../work/adopt.js';
import { addServerOptions } from './shared.js';

/** `drover tf adopt WORKSPACE`. */
export function addTfAdopt(tf: Command, perform: CommandRunner): void {
  const command = addServerOptions(
    tf
      .command('adopt')
      .summary('adopt the state of a former workspace')
      .description(
        'Copy the latest state of a former workspace into a workspace that has no state. State is stored by uid, and a workspace gets a new uid when it is recreated or restored from a backup.',
      )
      .argument('<workspace>', 'name of the workspace')
      .option('--from <uid>', 'uid of the former workspace (default: the most recent one with the same name)')
      .option('--force', 'adopt the state even if a run or an engine still has it locked')
      .addOption(yesOption()),
  ).action((workspace: string, options: AdoptOptions, self: Command) =>
    perform(self, async (context) =>
      (await import('../work/adopt.js')).adoptWorkspaceState(context, workspace, options),
    ),
  );
  addExamples(command, [
    ['tf adopt network', 'adopt the state of a recreated workspace that reports FormerState'],
  ]);
}
