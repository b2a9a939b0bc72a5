import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { MigrationFlags } from '../flags.js';

/** `drover hubs …`: the simulated hubs of `up --hubs`. */
export function addHubs(program: Command, perform: Perform): void {
  const hubs = program.command('hubs').description('the simulated hubs and clusters of "up --hubs"');
  const get = hubs
    .command('get', { isDefault: true })
    .description('show where each klusterlet really is')
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/hubs.js')).get(context, flags)),
    );
  const add = hubs
    .command('add <hub> <clusters...>')
    .description('give a hub simulated clusters')
    .action((hub: string, clusters: string[], _: object, self: Command) =>
      perform(self, async (context) => (await import('../work/hubs.js')).add(context, hub, clusters)),
    );
  const set = hubs
    .command('set <cluster> [knob=value...]')
    .description('delay something that a cluster or hub does; without knobs, list them')
    .action((name: string, knobs: string[], _: object, self: Command) =>
      perform(self, async (context) => (await import('../work/hubs.js')).set(context, name, knobs)),
    );
  for (const command of [hubs, get]) addExamples(command, [['hubs get', 'clusters with their hubs']]);
  addExamples(add, [['hubs add hub-a cluster1 cluster2', 'two clusters to move']]);
  addExamples(set, [['hubs set cluster2 reconnect=never', 'it will not reach another hub']]);
}

/** `drover hub-agent` and `drover gateway`: programs with options of their own. */
export function addMigrationPrograms(program: Command, perform: Perform): void {
  const programs = {
    'hub-agent': 'run the agent of a hub',
    gateway: 'run the gateway to agents that take CloudEvents',
  };
  for (const [name, summary] of Object.entries(programs)) {
    const command = program
      .command(`${name} [options...]`)
      .summary(summary)
      .description(`Runs the program ${name} with the options given. "${name} -- --help" lists them.`)
      .allowUnknownOption()
      .action((args: string[], _: object, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/program.js')).runProgram(context, name, args),
        ),
      );
    addExamples(command, [[`${name} -- --help`, 'its options']]);
  }
}
