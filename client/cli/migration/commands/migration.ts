import type { Command } from 'commander';
import { addExamples, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { MigrationFlags, SpecFlags } from '../flags.js';

const LOOKS = {
  describe: 'show its stages, its clusters by result, and what it waits for',
  clusters: 'show what has become of each cluster',
  explain: 'say what has happened, and what to do next',
} as const;
const REQUESTS = {
  cancel: 'stop it, and bring back the clusters that have not arrived',
  rollback: 'try the rollback of a failed migration again',
  clean: 'try the cleaning of an ended migration again',
} as const;

/** `drover migration …`. */
export function addMigration(program: Command, perform: Perform): void {
  const migration = program
    .command('migration')
    .summary('move managed clusters between hubs')
    .description(
      'Moves managed clusters from one hub to another. The namespace is multicluster-global-hub unless -n names another.',
    );
  addStarts(migration, perform);
  for (const [verb, summary] of Object.entries(REQUESTS) as [keyof typeof REQUESTS, string][]) {
    const command = migration
      .command(`${verb} <migration>`)
      .description(summary)
      .option('-w, --watch', 'follow it to its end')
      .addOption(yesOption())
      .addOption(outputOption())
      .action((name: string, flags: MigrationFlags, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/request.js')).request(context, { verb, name }, flags),
        ),
      );
    addExamples(command, [[`migration ${verb} move-six --watch`, summary]]);
  }
  addLooks(migration, perform);
  addAgents(migration, perform);
  addExamples(migration, [
    ['migration run cluster1 cluster2 --from hub-a --to hub-b --watch', 'move two clusters'],
    ['migration explain move-six', 'why it has failed, and what to do'],
  ]);
}

function addStarts(migration: Command, perform: Perform): void {
  const withSpec = (name: string, summary: string): Command =>
    addExamples(migration.command(`${name} [clusters...]`), [
      [`migration ${name} cluster1 cluster2 --from hub-a --to hub-b`, summary],
    ])
      .description(summary)
      .requiredOption('--from <hub>', 'the hub that the clusters leave')
      .requiredOption('--to <hub>', 'the hub that they join')
      .option('--placement <name>', 'take the clusters that this Placement on the source selects')
      .option('--stage-timeout <duration>', 'time for each stage, from 1s to 24h')
      .addOption(outputOption());
  withSpec('run', 'start a migration')
    .option('--name <name>', 'name of the migration (default: made from the hubs)')
    .option('-w, --watch', 'follow it to its end')
    .addOption(yesOption())
    .action((clusters: string[], flags: SpecFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/run.js')).run(context, clusters, flags)),
    );
  withSpec('preflight', 'check hubs, agents and clusters, and change nothing').action(
    (clusters: string[], flags: SpecFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/preflight.js')).preflight(context, clusters, flags),
      ),
  );
}

function addLooks(migration: Command, perform: Perform): void {
  const add = (verb: string, argument: string, summary: string): Command =>
    addExamples(migration.command(`${verb} ${argument}`), [[`migration ${verb} move-six`, summary]])
      .description(summary)
      .addOption(outputOption());
  add('get', '[migration]', 'list migrations, or one').action(
    (name: string | undefined, flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/look.js')).get(context, name, flags)),
  );
  for (const [verb, summary] of Object.entries(LOOKS) as [keyof typeof LOOKS, string][])
    add(verb, '<migration>', summary).action((name: string, flags: MigrationFlags, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/look.js')).look(context, { verb, name }, flags),
      ),
    );
  add('watch', '<migration>', 'follow a migration to its end').action(
    (name: string, flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/watch.js')).watch(context, name, flags)),
  );
}

function addAgents(migration: Command, perform: Perform): void {
  const agents = migration.command('agents').description('the agents of hubs, and their keys');
  const list = agents
    .command('list', { isDefault: true })
    .description('list hubs with the transport and the trusted key of each')
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/agents.js')).list(context, flags)),
    );
  const key = agents
    .command('key')
    .description("print the global hub's id and public keys, which agents are installed with")
    .addOption(outputOption())
    .action((flags: MigrationFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/agents.js')).key(context, flags)),
    );
  const trust = agents
    .command('trust <hub>')
    .description("trust the key of a hub's agent")
    .option('--key <key>', 'entry "public" of Secret drover-hub-agent on that hub')
    .addOption(yesOption())
    .action((hub: string, flags: MigrationFlags & { key?: string }, self: Command) =>
      perform(self, async (context) => (await import('../work/agents.js')).trust(context, hub, flags)),
    );
  for (const command of [agents, list])
    addExamples(command, [['migration agents list', 'which hubs can take part']]);
  addExamples(key, [['migration agents key', 'before installing an agent']]);
  addExamples(trust, [['migration agents trust hub-a --key KEY', 'after installing it']]);
}
