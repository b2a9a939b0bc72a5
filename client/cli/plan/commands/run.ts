import { type Command, Option } from 'commander';
import { MODES } from '../../../../api/plan/order/hooks.js';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { RunOptions } from '../work/run.js';
import { addNewExecutionOptions } from './shared.js';

export function addRun(program: Command, perform: CommandRunner): void {
  const command = program
    .command('run')
    .summary('execute a plan')
    .description(
      'Execute a plan by creating a DRPlanExecution. Shows what will run and asks for confirmation first.',
    )
    .argument('<plan>', 'name of the plan')
    .option('-p, --param <name=value>', 'set a parameter for this run (repeatable)', collectRepeatedOption)
    .addOption(
      new Option(
        '--run-mode <mode>',
        'type of run; conditions can read it as runMode, and Preview changes nothing',
      ).choices(['Planned', 'Emergency', 'Drill', 'Preview']),
    )
    .addOption(
      new Option('--preview-of <mode>', 'with --run-mode Preview: the run mode to check').choices([
        'Planned',
        'Emergency',
      ]),
    )
    .addOption(
      new Option(
        '--mode <mode>',
        'purpose of the run; selects hooks, and conditions can read it as mode',
      ).choices([...MODES]),
    )
    .option('--reason <text>', 'why you run the plan; stored in the execution')
    .option(
      '--approver <user>',
      'propose the run: it starts only after one approver agrees (repeatable)',
      collectRepeatedOption,
    )
    .option(
      '--approver-group <group>',
      'like --approver, for the members of a group (repeatable)',
      collectRepeatedOption,
    )
    .addOption(
      new Option(
        '--dry-run',
        'change nothing: have a worker check every action, and print the findings (a Preview run)',
      )
        .conflicts(['approver', 'approverGroup', 'previewOf', 'preempt'])
        .implies({ watch: true }),
    )
    .option('--preempt', 'with --run-mode Emergency and --reason: take the plan from the run that holds it')
    .option('--rerun', 'run the plan again even though its last run was not reverted')
    .option('--preflight', 'test every action with a server-side dry run first, and stop if one would fail')
    .action((plan: string, options: RunOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/run.js')).executePlanCommand(context, plan, options),
      ),
    );
  addNewExecutionOptions(command);
  addExamples(command, [
    ['run shop-switchover --watch', 'execute a plan and watch the progress'],
    ['run shop-switchover -p to=site-b -p from=site-a --run-mode Emergency', 'fail over with parameters'],
    ['run shop-switchover --dry-run', 'check every action without changing anything'],
    [
      'run shop-switchover --yes -o json',
      'run from a script: skip the confirmation and print the execution as JSON',
    ],
  ]);
}
