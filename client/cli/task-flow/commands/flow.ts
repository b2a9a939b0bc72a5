import type { Command } from 'commander';
import { addExamples, changeCauseOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { FlowVerbFlags, FlowVerb } from '../work/steer.js';
import { addWatchOptions } from '../../core/watch-options.js';
import { addInspectCommands } from '../../inspect/commands/shared.js';

const VERBS: Record<FlowVerb, string> = {
  retry: 'retry the current task now',
  skip: 'mark the current task as done and continue',
  reset: 'discard the flow and move to a given status',
  cancel: 'stop the flow until it is retried, skipped or reset',
  abandon: 'delete the object without cleaning up',
  pause: 'start no further work on the object',
  resume: 'resume a paused object',
  protect: 'protect the object from deletion',
};

/** Registers `drover flow`. */
export function addFlowCommand(program: Command, perform: CommandRunner): void {
  const flow = program.command('flow').description('inspect and control the flows of operators');
  flow.commandsGroup('Inspect:');
  addInspectCommands(flow, perform, 'flow');
  flow.commandsGroup('Steer:');
  for (const [verb, description] of Object.entries(VERBS) as [FlowVerb, string][]) {
    const command = flow
      .command(verb)
      .description(description)
      .argument('<kind/name>', 'the object')
      .addOption(changeCauseOption())
      .addOption(yesOption())
      .action((target: string, flags: FlowVerbFlags, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/steer.js')).runFlowVerb(context, verb, target, flags),
        ),
      );
    if (verb === 'reset') command.requiredOption('--to <status>', 'the status to move to');
    if (verb === 'protect')
      command.option('--off', 'remove the protection, and allow the deletion of the object with its data');
    else if (verb !== 'pause') addWatchOptions(command);
    addExamples(command, [
      [`flow ${verb} obcluster/east${verb === 'reset' ? ' --to running' : ''}`, description],
    ]);
  }
  addExamples(flow, [
    ['flow get', 'list all objects with flows in the namespace'],
    ['flow describe obcluster/east', 'find out why it is not progressing'],
    ['flow reset obtenant/shop --to creating', 'start again after a failure'],
  ]);
}
