import { type Command, Option } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { UpFlags } from '../work/up.js';

export function addUp(program: Command, perform: CommandRunner): void {
  const command = program
    .command('up')
    .summary('start the local environment on this machine')
    .description(
      'Start etcd, kube-apiserver and its controllers, a fake node that runs Jobs, Temporal with its Web UI, the bridge, the worker, drover-server (the Terraform state server) and the web console, for which it prints a sign-in link. Everything listens on 127.0.0.1 and needs no container runtime. Returns when all components are ready. Running processes are left alone, and exited ones are restarted. The first start downloads or builds the binaries, which can take several minutes.',
    )
    .option('--ephemeral', 'keep Temporal in memory and skip fsync; faster, but "down" deletes the data')
    .option('--foreground', 'stay in the foreground, restart processes that exit, and stop all on Ctrl-C')
    .option('--no-console', 'do not start the web console')
    .option(
      '--sites',
      'also start two workload clusters with the contexts site-a and site-b, to try a failover',
    )
    .option('--placement', 'also start two managed clusters with simulated agents, to try placements')
    .option('--hubs <names>', 'also start these hubs (comma-separated) with agents, to try migrations')
    .option('--kafka', 'with --hubs, send CloudEvents to the agents over Kafka; requires Java 17 and Maven')
    .option('--temporal-namespace <name>', 'Temporal namespace (default "default")')
    .addOption(
      new Option('--with <operator>', 'also start an operator with a simulated database').choices([
        'oceanbase',
      ]),
    )
    .addOption(yesOption())
    .addOption(outputOption())
    .action((flags: UpFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/up.js')).runUpCommand(context, flags)),
    );
  addExamples(command, [
    ['up', 'Start the local environment in ./.drover'],
    ['up --data-dir /tmp/second --ephemeral', 'Start a second, in-memory environment'],
    ['up --ephemeral --placement', 'Start a hub and two simulated managed clusters, east and west'],
    ['up --ephemeral --hubs hub-a,hub-b', 'Start a global hub and two hubs'],
    [
      'up --use-current-cluster',
      "Use kubectl's current cluster, and run Temporal, the bridge and the worker locally",
    ],
    [
      'up --kubeconfig prod.yaml --temporal temporal.example:7233',
      'Use your own cluster and Temporal server',
    ],
  ]);
}
