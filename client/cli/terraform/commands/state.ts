import { type Command, InvalidArgumentError } from 'commander';
import { addExamples, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { StateOptions } from '../work/state.js';
import { addServerOptions } from './shared.js';

const versionNumber = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('It is the number of a version.');
  return value;
};

/** `drover tf state pull|push|versions|diff|rollback|unlock WORKSPACE`. */
export function addTfState(tf: Command, perform: Perform): void {
  const state = tf
    .command('state')
    .summary('look at states, store one, go back to an earlier one')
    .description(
      'Looks at the states of a workspace, and changes them, under its lock. States are secrets: they hold what providers keep there in the clear.',
    );
  const add = (
    verb: 'pull' | 'push' | 'versions' | 'diff' | 'rollback' | 'unlock',
    summary: string,
    description: string,
    more: (command: Command) => Command = (command) => command,
  ): Command =>
    more(
      addServerOptions(
        state
          .command(verb)
          .summary(summary)
          .description(description)
          .argument('<workspace>', 'name of the workspace'),
      ),
    ).action((workspace: string, options: StateOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/state.js')).state(context, verb, workspace, options),
      ),
    );
  addExamples(
    add('pull', 'write the newest state, or an earlier one', 'Writes a state, as its bytes are.', (command) =>
      command
        .option('--at <version>', 'an earlier one, by its number', versionNumber)
        .option('--file <file>', 'write it into this file, for its owner only (default: standard output)'),
    ),
    [['tf state pull network --file network.tfstate', 'the newest state, into a file']],
  );
  addExamples(
    add(
      'push',
      'store a state from a file',
      'Stores a state from a file as the newest one, under the lock of the workspace. Its lineage must be that of the state that is there, its serial higher.',
      (command) => command.requiredOption('--file <file>', 'the state').addOption(yesOption()),
    ),
    [['tf state push network --file mended.tfstate', 'show what would change, ask, store it']],
  );
  addExamples(
    add(
      'versions',
      'list the states that are kept',
      'Lists the states that are kept, the newest first.',
      (command) => command.addOption(outputOption()),
    ),
    [['tf state versions network', 'which there are, and who wrote them']],
  );
  addExamples(
    add(
      'diff',
      'what differs between two states',
      'Shows which resources and outputs differ between two states, and in which attributes. Values are not shown: they may be secrets.',
      (command) =>
        command
          .option('--from <n>', 'number of the older one (default: the one before)', versionNumber)
          .option('--to <n>', 'number of the newer one (default: the newest)', versionNumber)
          .addOption(outputOption()),
    ),
    [['tf state diff network --from 4 --to 7', 'what came between']],
  );
  addExamples(
    add(
      'rollback',
      'make an earlier state the newest one',
      'Stores an earlier state again as the newest one, under the lock of the workspace. Only the state goes back: what it describes stays as it is.',
      (command) =>
        command.requiredOption('--to <n>', 'number of the version', versionNumber).addOption(yesOption()),
    ),
    [['tf state rollback network --to 4', 'show what would change, ask, go back']],
  );
  addExamples(
    add(
      'unlock',
      "take off the lock of a person's engine",
      'Takes off the lock that an engine of a person has left. The slot of a run is never freed by it.',
      (command) =>
        command.option('--id <id>', 'only this lock, as the engine has shown it').addOption(yesOption()),
    ),
    [['tf state unlock network', 'after an engine that died']],
  );
  addExamples(state, [
    ['tf state versions network', 'which states are kept'],
    ['tf state pull network --file network.tfstate', 'the newest one'],
  ]);
}
