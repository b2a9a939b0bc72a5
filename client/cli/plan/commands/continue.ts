import { Option, type Command } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { ContinueOptions } from '../work/continue.js';
import { addGroupOptions, addNewExecutionOptions, readGroup } from './shared.js';

export function addContinue(program: Command, perform: CommandRunner): void {
  const command = program
    .command('continue')
    .summary('go on with a stopped run, or catch up on tolerated steps')
    .description(
      'Create an execution that keeps the finished actions of a run and executes the others. Shows what is kept, what runs and what is unknown, and asks for confirmation first.',
    )
    .argument('[execution]', 'name of the execution to continue')
    .addOption(
      new Option('--run-mode <mode>', 'run mode; a Planned run can continue as an Emergency').choices([
        'Planned',
        'Emergency',
      ]),
    )
    .option(
      '--repeat <action>',
      'run this action although it has succeeded, was tolerated or may have taken effect, by name or position (repeatable)',
      collectRepeatedOption,
    )
    .option(
      '--owed',
      'do the stops, reads and steps with catchUp: true that a successful Emergency run still owes; other owed writes need --repeat or --skip',
    )
    .option(
      '--in-this-cluster',
      'after a takeover, let the remaining actions without a target write to this cluster',
    )
    .option('--skip <action>', 'do not run this action (repeatable)', collectRepeatedOption)
    .option(
      '-p, --param <name=value>',
      "change one of the plan's changeableParams (repeatable)",
      collectRepeatedOption,
    )
    .option('--preempt', 'in an Emergency: take the plan from the execution if it is still running')
    .option('--force', 'continue although a lost run may have rolled back, or a finally stage has run')
    .option(
      '--reason <text>',
      'why you continue the run; required with --repeat, --owed, --skip, -p, --preempt and --force',
    )
    .action((execution: string, options: ContinueOptions, self: Command) =>
      perform(self, async (context) => {
        const group = await readGroup(self, ['param', 'preempt', 'accept', 'name', 'output']);
        return group === undefined
          ? (await import('../work/continue.js')).runContinueCommand(context, execution, options)
          : (await import('../moves/steer-moves.js')).continueGroup(context, group, options);
      }),
    );
  addNewExecutionOptions(addGroupOptions(command));
  addExamples(command, [
    ['continue shop-switchover-x7k2p --watch', 'go on after fixing the cause of a failure'],
    [
      "continue shop-switchover-x7k2p --run-mode Emergency --skip drain --reason 'site A is lost'",
      'finish a switchover as a failover',
    ],
    [
      "continue shop-failover-m4q8z --repeat fence --reason 'site A is back'",
      'do a step that a successful Emergency run has tolerated',
    ],
  ]);
}
