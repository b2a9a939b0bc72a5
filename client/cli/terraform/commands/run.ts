import { type Command, Option } from 'commander';
import { ENGINE_LOG_LEVELS } from '../../../../api/terraform/engine/log-levels.js';
import {
  addExamples,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
  yesOption,
} from '../../core/commands/shared.js';
import type { RunOptions } from '../work/run.js';
import { addWatchOptions } from '../../core/watch-options.js';

const RUN_HELP = {
  run: {
    summary: 'plan a workspace and apply the plan after approval',
    description:
      'Create a plan_and_apply run for a workspace and watch it. The command exits with 5 if the run needs user action, such as an approval; the run itself keeps waiting.',
  },
  plan: {
    summary: 'plan a workspace without applying',
    description:
      "Create a plan_only run and watch it. With --files, plan the configuration in a local directory instead of the workspace's own; this requires permission to update the workspace.",
  },
} as const;

/** `drover tf run|plan WORKSPACE`. */
export function addTfRun(tf: Command, perform: CommandRunner): void {
  for (const verb of ['run', 'plan'] as const) {
    const { summary, description } = RUN_HELP[verb];
    const command = tf
      .command(verb)
      .summary(summary)
      .description(description)
      .argument('<workspace>', 'name of the workspace')
      .option('--name <name>', 'name of the run (default: generated from the workspace name)')
      .option(
        '--target <address>',
        'limit the run to this resource and its dependencies; may be repeated',
        collectRepeatedOption,
      )
      .option(
        '--replace <address>',
        'force replacement of this resource; may be repeated',
        collectRepeatedOption,
      )
      .option(
        '--var <key=value>',
        'set a variable for this run; lists, maps and objects are written in HCL; may be repeated',
        collectRepeatedOption,
      )
      .option('--destroy', verb === 'run' ? 'destroy all resources' : 'plan to destroy all resources')
      .addOption(
        new Option(
          '--refresh-only',
          'update only the state to match the real resources, which accepts drift',
        ).conflicts(['destroy', 'replace', 'reconcile', 'drift']),
      )
      .addOption(
        new Option(
          '--log-level <level>',
          "level of the engine's diagnostic log; requires permission to update the workspace",
        ).choices(ENGINE_LOG_LEVELS),
      )
      .option('--reason <text>', 'why you start the run; stored as its description')
      .option('--no-watch', 'create the run and exit without watching it');
    // Watching is the default, because --no-watch is declared before --watch.
    addWatchOptions(command);
    if (verb === 'run') {
      command
        .option('--reconcile', 'determine the effects of an apply with an unknown outcome')
        .option('--no-auto-apply', 'wait for approval even if the workspace has autoApply enabled');
    } else {
      command
        .option('--files <dir>', 'local directory with the configuration to plan')
        .addOption(
          new Option('--drift', 'check for drift between the real resources and the state').conflicts(
            'files',
          ),
        );
    }
    command
      .addOption(yesOption())
      .addOption(outputOption())
      .action((workspace: string, options: RunOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/run.js')).startTfRun(context, verb, workspace, options),
        ),
      );
    addExamples(
      command,
      verb === 'run'
        ? [
            ['tf run network', 'plan, then exit with 5 while the run waits for approval'],
            ['tf run network --destroy', 'destroy all resources after approval'],
            ['tf run network --refresh-only', 'accept drift into the state after approval'],
            ['tf run network --var \'zones=["a","b"]\'', 'set a list variable for this run'],
            [
              'tf run app --target \'terraform_data.service["a b"]\' --yes',
              'target one resource and skip the confirmation prompt',
            ],
          ]
        : [
            ['tf plan network', 'show what would change'],
            ['tf plan network --files .', 'plan the configuration in the current directory'],
            ['tf plan network --drift', 'check for drift'],
          ],
    );
  }
}

/** `drover tf rerun RUN`. */
export function addTfRerun(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('rerun')
    .summary('repeat a run that has ended')
    .description(
      'Create a run with the same spec. The run of a push or a pull request keeps its commit and updates the commit status, and its plan is applied only after an approval.',
    )
    .argument('<run>', 'name of the run')
    .option('--name <name>', 'name of the new run (default: generated)')
    .option('--reason <text>', 'why you repeat the run; stored as its description')
    .option('--no-watch', 'create the run and exit without watching it');
  addWatchOptions(command)
    .addOption(yesOption())
    .addOption(outputOption())
    .action((run: string, options: RunOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/run.js')).repeatTfRun(context, run, options)),
    );
  addExamples(command, [
    ['tf rerun network-x7k2p', 'plan again after you have fixed the cause of a failure'],
  ]);
}
