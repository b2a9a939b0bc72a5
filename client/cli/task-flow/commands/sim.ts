import { Argument, type Command } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { OceanbaseSimFlags } from '../work/sim.js';

/** Registers `drover sim oceanbase`. */
export function addOceanbaseSimCommand(program: Command, perform: CommandRunner): void {
  const sim =
    program.commands.find((command) => command.name() === 'sim') ??
    program.command('sim').description('inspect a simulator and inject faults');
  sim
    .command('oceanbase')
    .description('the simulated database started by "up --with oceanbase"')
    .addArgument(
      new Argument(
        '<what>',
        'log, state, faults, clear, or a fault to inject such as dead, slow, refuse, lost, late, lag, storage-down',
      ),
    )
    .option('--cluster <place>', 'only these clusters: a namespace, a name, or namespace/name')
    .option('--statement <statement>', 'only this statement, such as "add zone", or "writes"')
    .option('--tenant <name>', 'only this tenant, by its name in the database')
    .option('--times <count>', 'only this many calls', Number)
    .option('--ms <milliseconds>', 'delay added by the slow fault', Number)
    .action((what: string, flags: OceanbaseSimFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/sim.js')).runOceanbaseSimCommand(context, what, flags),
      ),
    );
  addExamples(sim, [
    ['sim oceanbase dead --cluster default/east', 'make one database stop responding'],
    ['sim oceanbase log', 'list every write statement with its idempotency key'],
  ]);
}
