import { type Command, InvalidArgumentError } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { StateOptions } from '../work/state.js';
import { addServerOptions } from './shared.js';

const parseVersionNumber = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('Must be a version number.');
  return value;
};

const REPLACE_LINEAGE = [
  '--replace-lineage',
  'allow a state of another lineage; the current one stays as a version',
] as const;

/** `drover tf state pull|push|versions|diff|rollback|unlock WORKSPACE`. */
export function addTfState(tf: Command, perform: CommandRunner): void {
  const state = tf
    .command('state')
    .summary('inspect, push or roll back the state of a workspace')
    .description(
      'Inspect the state versions of a workspace, or change its state while holding its lock. Treat state as a secret: providers store sensitive values in it in plain text.',
    );
  const add = (
    verb: 'pull' | 'push' | 'versions' | 'diff' | 'rollback' | 'unlock',
    summary: string,
    description: string,
    configure: (command: Command) => Command = (command) => command,
  ): Command =>
    configure(
      addServerOptions(
        state
          .command(verb)
          .summary(summary)
          .description(description)
          .argument('<workspace>', 'name of the workspace'),
      ),
    ).action((workspace: string, options: StateOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/state.js')).runStateCommand(context, verb, workspace, options),
      ),
    );
  addExamples(
    add(
      'pull',
      'download the latest state or an earlier version',
      'Download a state exactly as it is stored.',
      (command) =>
        command
          .option('--at <version>', 'version number to download instead of the latest', parseVersionNumber)
          .option(
            '--file <file>',
            'write to this file, readable only by its owner (default: standard output)',
          ),
    ),
    [['tf state pull network --file network.tfstate', 'save the latest state to a file']],
  );
  addExamples(
    add(
      'push',
      'upload a state from a file',
      'Upload a state file as the latest version while holding the workspace lock. It must have the same lineage as the current state and a higher serial, unless you pass --replace-lineage.',
      (command) =>
        command
          .requiredOption('--file <file>', 'state file to upload')
          .option(...REPLACE_LINEAGE)
          .addOption(yesOption()),
    ),
    [
      [
        'tf state push network --file fixed.tfstate',
        'show the changes, ask for confirmation and upload the state',
      ],
    ],
  );
  addExamples(
    add(
      'versions',
      'list the stored state versions',
      'List the stored state versions, newest first.',
      (command) => command.addOption(outputOption()),
    ),
    [['tf state versions network', 'list the versions and who wrote them']],
  );
  addExamples(
    add(
      'diff',
      'compare two state versions',
      'Show which resources, outputs and attributes differ between two state versions. Values are not shown because they may be secrets.',
      (command) =>
        command
          .option('--from <n>', 'older version (default: the previous one)', parseVersionNumber)
          .option('--to <n>', 'newer version (default: the latest)', parseVersionNumber)
          .addOption(outputOption()),
    ),
    [['tf state diff network --from 4 --to 7', 'show the changes from version 4 to version 7']],
  );
  addExamples(
    add(
      'rollback',
      'roll the state back to an earlier version',
      'Store a copy of an earlier state as the latest version while holding the workspace lock. Only the state is rolled back; the real resources do not change.',
      (command) =>
        command
          .requiredOption('--to <n>', 'version number to roll back to', parseVersionNumber)
          .option(...REPLACE_LINEAGE)
          .addOption(yesOption()),
    ),
    [['tf state rollback network --to 4', 'show the changes, ask for confirmation and roll back']],
  );
  addExamples(
    add(
      'unlock',
      "remove a state lock held by a user's engine",
      'Remove a state lock left behind by an engine that a user ran directly. A lock held by a run is never released.',
      (command) =>
        command
          .option('--id <id>', 'remove the lock only if it has this ID, as printed by the engine')
          .addOption(yesOption()),
    ),
    [['tf state unlock network', 'remove the lock after an engine crashed']],
  );
  addExamples(state, [
    ['tf state versions network', 'list the stored state versions'],
    ['tf state pull network --file network.tfstate', 'save the latest state to a file'],
  ]);
}
