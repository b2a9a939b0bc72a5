import { type Command, Option } from 'commander';
import { addExamples, collect, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { RunOptions } from '../work/run.js';

const KINDS_OF_RUN = {
  run: {
    summary: 'plan a workspace, and apply the plan once it is approved',
    description:
      'Creates a run of a workspace (plan_and_apply) and follows it. It stops with exit code 5 when the run waits for a person, such as for an approval; the run itself goes on waiting.',
  },
  plan: {
    summary: 'plan a workspace; nothing is changed',
    description:
      'Creates a run that only plans (plan_only) and follows it. With --files the configuration of a folder on this machine is planned in place of that of the workspace; that needs the right to update the workspace.',
  },
} as const;

/** `drover tf run|plan WORKSPACE`. */
export function addTfRun(tf: Command, perform: Perform): void {
  for (const word of ['run', 'plan'] as const) {
    const { summary, description } = KINDS_OF_RUN[word];
    const command = tf
      .command(word)
      .summary(summary)
      .description(description)
      .argument('<workspace>', 'name of the workspace')
      .option('--name <name>', 'name of the run (default: made of that of the workspace)')
      .option('--target <address>', 'only this resource and what it depends on; may be repeated', collect)
      .option('--replace <address>', 'make this resource anew; may be repeated', collect)
      .option('--var <key=value>', 'a variable of this run; may be repeated', collect)
      .option('--destroy', word === 'run' ? 'take all resources down' : 'plan to take all resources down')
      .option('--description <text>', 'what the run is for')
      .option('--no-watch', 'create the run and end');
    if (word === 'run') {
      command
        .option('--reconcile', 'find out what an apply with an unknown end has left')
        .option('--no-auto-apply', 'wait for an approval although the workspace applies by itself');
    } else {
      command
        .option('--files <dir>', 'folder of a configuration on this machine')
        .addOption(
          new Option('--drift', 'look for drift: compare what exists with the state').conflicts('files'),
        );
    }
    command
      .addOption(yesOption())
      .addOption(outputOption())
      .action((workspace: string, options: RunOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/run.js')).run(context, word, workspace, options),
        ),
      );
    addExamples(
      command,
      word === 'run'
        ? [
            ['tf run network', 'plan and wait for the approval; ends with 5 then'],
            ['tf run network --destroy', 'take all down, after an approval'],
            [
              'tf run app --target \'terraform_data.service["a b"]\' --yes',
              'only one resource, without being asked',
            ],
          ]
        : [
            ['tf plan network', 'what would change'],
            ['tf plan network --files .', 'what the configuration in this folder would change'],
            ['tf plan network --drift', 'what differs from the state'],
          ],
    );
  }
}
