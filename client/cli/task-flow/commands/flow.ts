import type { Command } from 'commander';
import { addExamples, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';
import type { SteerFlags, Verb } from '../work/steer.js';

const VERBS: Record<Verb, string> = {
  retry: 'try the current task again, now',
  skip: 'count the current task as done, and go on',
  reset: 'drop the flow, and go to a status',
  cancel: 'stop the flow until somebody retries, skips or resets it',
  abandon: 'delete the object without cleaning up',
  pause: 'begin nothing more for the object',
  resume: 'end a pause',
  protect: 'keep the object from being deleted',
};

/** `drover flow`. */
export function addFlow(program: Command, perform: Perform): void {
  const flow = program.command('flow').description('look at the flows of operators, and steer them');
  const about = (name: string, description: string): Command =>
    flow.command(name).description(description).argument('<kind/name>', 'the object');
  flow
    .command('get')
    .description('list objects with their status, flow and task')
    .argument('[kind[/name]]', 'default: all kinds that have flows')
    .addOption(outputOption())
    .action((target: string | undefined, { output }: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) => (await import('../work/look.js')).get(context, target, output)),
    );
  about('describe', 'show where a flow stands, what it waits for and what to do').action(
    (target: string, _flags, self: Command) =>
      perform(self, async (context) => (await import('../work/look.js')).describe(context, target)),
  );
  about('watch', 'follow an object until it is ready (0), has failed (1) or waits for a person (5)').action(
    (target: string, _flags, self: Command) =>
      perform(self, async (context) => (await import('../work/look.js')).watch(context, target)),
  );
  for (const [verb, description] of Object.entries(VERBS) as [Verb, string][]) {
    const command = about(verb, description).action((target: string, flags: SteerFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/steer.js')).steer(context, verb, target, flags),
      ),
    );
    if (verb === 'reset') command.requiredOption('--to <status>', 'the status to go to');
    if (verb === 'abandon') command.addOption(yesOption());
    if (verb === 'protect') command.option('--off', 'end the protection');
  }
  addExamples(flow, [
    ['flow get', 'everything in the namespace that has flows'],
    ['flow describe obcluster/east', 'why it does not move'],
    ['flow reset obtenant/shop --to creating', 'begin again after a failure'],
  ]);
}
