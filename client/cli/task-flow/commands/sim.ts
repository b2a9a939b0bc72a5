import { Argument, type Command } from 'commander';
import { addExamples, type Perform } from '../../core/commands/shared.js';
import type { SimFlags } from '../work/sim.js';

/** `drover sim oceanbase`. */
export function addSim(program: Command, perform: Perform): void {
  const sim =
    program.commands.find((command) => command.name() === 'sim') ??
    program.command('sim').description('look into a simulator, and make it fail');
  sim
    .command('oceanbase')
    .description('the database of "up --with oceanbase"')
    .addArgument(
      new Argument(
        '<what>',
        'log, state, faults, clear, or a fault to add such as dead, slow, refuse, lost, late, lag',
      ),
    )
    .option('--cluster <place>', 'only these clusters: a namespace, a name, or namespace/name')
    .option('--statement <statement>', 'only this statement, such as "add zone", or "writes"')
    .option('--times <count>', 'only so many calls', Number)
    .option('--ms <milliseconds>', 'of slow', Number)
    .action((what: string, flags: SimFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/sim.js')).sim(context, what, flags)),
    );
  addExamples(sim, [
    ['sim oceanbase dead --cluster default/east', 'one database stops answering'],
    ['sim oceanbase log', 'every statement that asked for a change, with its key'],
  ]);
}
