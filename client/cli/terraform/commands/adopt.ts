import type { Command } from 'commander';
import { addExamples, type Perform, yesOption } from '../../core/commands/shared.js';
import type { AdoptOptions } from '../work/adopt.js';
import { addServerOptions } from './shared.js';

/** `drover tf adopt WORKSPACE`. */
export function addTfAdopt(tf: Command, perform: Perform): void {
  const command = addServerOptions(
    tf
      .command('adopt')
      .summary('take over the state of a former workspace')
      .description(
        'Copies the newest state of a former workspace into one that has no state. States are kept by uid, and a workspace gets a new uid when it is created again or restored from a backup.',
      )
      .argument('<workspace>', 'name of the workspace')
      .option('--from <uid>', 'uid of the former workspace (default: the last one of the same name)')
      .option('--force', 'although a run or an engine still holds the former state')
      .addOption(yesOption()),
  ).action((workspace: string, options: AdoptOptions, self: Command) =>
    perform(self, async (context) => (await import('../work/adopt.js')).adopt(context, workspace, options)),
  );
  addExamples(command, [['tf adopt network', 'after the workspace was created again, and says FormerState']]);
}
