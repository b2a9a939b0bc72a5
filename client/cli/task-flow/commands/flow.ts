import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';
import type { FlowVerbFlags, FlowVerb } from '../work/steer.js';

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
  const addObjectCommand = (name: string, description: string): Command =>
    flow.command(name).description(description).argument('<kind/name>', 'the object');
  flow
    .command('get')
    .description('list objects with their status, flow and task')
    .argument('[kind[/name]]', 'default: all kinds that have flows')
    .addOption(outputOption())
    .action((target: string | undefined, { output }: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/inspect.js')).getFlows(context, target, output),
      ),
    );
  addObjectCommand('describe', "show a flow's progress, what it is waiting for and what to do next").action(
    (target: string, _flags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/inspect.js')).describeFlowObject(context, target),
      ),
  );
  addObjectCommand(
    'watch',
    'watch an object until it is ready (0), fails (1) or needs manual action (5)',
  ).action((target: string, _flags, self: Command) =>
    perform(self, async (context) => (await import('../work/inspect.js')).watchFlow(context, target)),
  );
  for (const [verb, description] of Object.entries(VERBS) as [FlowVerb, string][]) {
    const command = addObjectCommand(verb, description).action(
      (target: string, flags: FlowVerbFlags, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/steer.js')).runFlowVerb(context, verb, target, flags),
        ),
    );
    if (verb === 'reset') command.requiredOption('--to <status>', 'the status to move to');
    if (verb === 'abandon') command.addOption(yesOption());
    if (verb === 'protect') command.option('--off', 'remove the protection');
  }
  addExamples(flow, [
    ['flow get', 'list all objects with flows in the namespace'],
    ['flow describe obcluster/east', 'find out why it is not progressing'],
    ['flow reset obtenant/shop --to creating', 'start again after a failure'],
  ]);
}
