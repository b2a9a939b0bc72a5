import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { MigrationFlags } from '../flags.js';

/** Adds `drover hubs …`, which manages the simulated hubs started by `up --hubs`. */
export function addHubsCommands(program: Command, perform: CommandRunner): void {
  const hubs = program
    .command('hubs')
    .description('manage the simulated hubs and clusters started by "up --hubs"');
  const get = hubs
    .command('get', { isDefault: true })
    .description('list the klusterlets, and the hub that each is actually connected to')
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/hubs.js')).getSimulatedHubs(context, flags)),
    );
  const add = hubs
    .command('add <hub> <clusters...>')
    .description('add simulated clusters to a hub')
    .action((hub: string, clusters: string[], _: object, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/hubs.js')).addSimulatedClusters(context, hub, clusters),
      ),
    );
  const set = hubs
    .command('set <cluster> [setting=value...]')
    .description('delay an action of a cluster or hub; without settings, list the available ones')
    .action((name: string, settings: string[], _: object, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/hubs.js')).setSimulatorDelays(context, name, settings),
      ),
    );
  for (const command of [hubs, get]) addExamples(command, [['hubs get', 'list clusters and their hubs']]);
  addExamples(add, [['hubs add hub-a cluster1 cluster2', 'add two clusters to migrate']]);
  addExamples(set, [['hubs set cluster2 reconnect=never', 'stop cluster2 from connecting to another hub']]);
}

/** Adds `drover hub-agent` and `drover gateway`, which start components that parse their own options. */
export function addMigrationComponentCommands(program: Command, perform: CommandRunner): void {
  const components = {
    'hub-agent': 'run the hub agent',
    gateway: 'run the gateway for agents that use CloudEvents',
  };
  for (const [name, summary] of Object.entries(components)) {
    const command = program
      .command(`${name} [options...]`)
      .summary(summary)
      .description(`Runs the ${name} component with the given options. Run "${name} -- --help" to list them.`)
      .allowUnknownOption()
      .action((args: string[], _: object, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/component.js')).spawnComponent(context, name, args),
        ),
      );
    addExamples(command, [[`${name} -- --help`, 'list its options']]);
  }
}
