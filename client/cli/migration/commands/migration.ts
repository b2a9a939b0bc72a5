import type { Command } from 'commander';
import {
  addExamples,
  changeCauseOption,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
  yesOption,
} from '../../core/commands/shared.js';
import type { MigrationFlags, MigrationSpecFlags } from '../flags.js';
import { addWatchOptions } from '../../core/watch-options.js';
import { addInspectCommands } from '../../inspect/commands/shared.js';

const REQUEST_COMMANDS = {
  cancel: 'stop a migration and roll back the clusters that have not reached the target',
  rollback: 'retry the rollback of a failed migration',
  clean: 'retry the cleanup of a finished migration',
} as const;

export function addMigrationCommands(program: Command, perform: CommandRunner): void {
  const migration = program
    .command('migration')
    .summary('move managed clusters between hubs')
    .description(
      'Moves managed clusters from one hub to another. The default namespace is multicluster-global-hub; use -n to change it.',
    );
  addStartCommands(migration, perform);
  for (const [verb, summary] of Object.entries(REQUEST_COMMANDS) as [
    keyof typeof REQUEST_COMMANDS,
    string,
  ][]) {
    const command = migration
      .command(`${verb} <migration>`)
      .description(summary)
      .addOption(changeCauseOption())
      .addOption(yesOption())
      .addOption(outputOption())
      .action((text: string, flags: MigrationFlags, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/request.js')).requestMigrationAction(context, { verb, text }, flags),
        ),
      );
    addExamples(addWatchOptions(command), [[`migration ${verb} move-six --watch`, summary]]);
  }
  addInspectCommands(migration, perform, 'migration');
  addClustersCommand(migration, perform);
  addAgentCommands(migration, perform);
  addExamples(migration, [
    ['migration run cluster1 cluster2 --from hub-a --to hub-b --watch', 'move two clusters'],
    ['migration explain move-six', 'show why it failed and what to do'],
  ]);
}

function addStartCommands(migration: Command, perform: CommandRunner): void {
  const withSpec = (name: string, summary: string): Command =>
    addExamples(migration.command(`${name} [clusters...]`), [
      [`migration ${name} cluster1 cluster2 --from hub-a --to hub-b`, summary],
    ])
      .description(summary)
      .requiredOption('--from <hub>', 'the source hub')
      .requiredOption('--to <hub>', 'the target hub')
      .option('--placement <name>', 'migrate the clusters that this Placement on the source hub selects')
      .option('--stage-timeout <duration>', 'timeout for each stage, from 1s to 24h')
      .option(
        '--accept <reason:subject>',
        'accept one risk, such as WorksStayBehind:cluster1 (repeatable)',
        collectRepeatedOption,
      )
      .addOption(outputOption());
  addWatchOptions(withSpec('run', 'start a migration'))
    .option('--name <name>', 'name of the migration (default: generated from the hub names)')
    .addOption(changeCauseOption())
    .addOption(yesOption())
    .action((clusters: string[], flags: MigrationSpecFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/run.js')).createMigration(context, clusters, flags),
      ),
    );
  withSpec('preflight', 'check hubs, agents and clusters without changing anything').action(
    (clusters: string[], flags: MigrationSpecFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/preflight.js')).runMigrationPreflight(context, clusters, flags),
      ),
  );
}

function addClustersCommand(migration: Command, perform: CommandRunner): void {
  const command = migration
    .command('clusters <migration>')
    .description('show the result for each cluster')
    .addOption(outputOption())
    .action((text: string, flags: MigrationFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/inspect.js')).listMigrationClusters(context, text, flags),
      ),
    );
  addExamples(command, [['migration clusters move-six', 'show the result for each cluster']]);
}

function addAgentCommands(migration: Command, perform: CommandRunner): void {
  const agents = migration.command('agents').description('manage hub agents and their keys');
  const list = agents
    .command('get', { isDefault: true })
    .description('list hubs with their transports and trusted keys')
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/agents.js')).listHubAgents(context, flags)),
    );
  const key = agents
    .command('key')
    .description("print the global hub's ID and public keys, which are needed to install an agent")
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/agents.js')).printGlobalHubKeys(context, flags),
      ),
    );
  const trust = agents
    .command('trust <hub>')
    .description("trust the key of a hub's agent")
    .option('--key <key>', 'the "public" entry of Secret drover-hub-agent on that hub')
    .addOption(yesOption())
    .action((hub: string, flags: MigrationFlags & { key?: string }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/agents.js')).trustHubAgent(context, hub, flags),
      ),
    );
  for (const command of [agents, list])
    addExamples(command, [['migration agents get', 'show which hubs can take part in a migration']]);
  addExamples(key, [['migration agents key', 'run before installing an agent']]);
  addExamples(trust, [['migration agents trust hub-a --key KEY', 'run after installing an agent']]);
}
