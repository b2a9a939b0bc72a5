import { type Command, Option } from 'commander';
import { addExamples, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { UpFlags } from '../work/up.js';

/** `drover up`. */
export function addUp(program: Command, perform: Perform): void {
  const command = program
    .command('up')
    .summary('bring up a control plane, Temporal, bridge, worker and the server of states on this machine')
    .description(
      'Brings up etcd, kube-apiserver and its controllers, a fake node that runs Jobs, Temporal with its Web UI, the bridge, the worker, and drover-server, which keeps states of Terraform runs, all on 127.0.0.1 and without a container engine. Returns when all is ready. What runs already is left alone; what has died is started again. The first time programs are fetched or built, which may take minutes.',
    )
    .option('--ephemeral', 'keep Temporal in memory and skip fsync: faster, and gone after "down"')
    .option('--foreground', 'stay, restart what dies, and take all down on Ctrl-C')
    .option('--placement', 'two managed clusters beside it, with simulated agents: to try placements')
    .option('--hubs <names>', 'hubs beside it, separated by commas, with agents: to try migrations')
    .option('--kafka', 'with --hubs: their agents take CloudEvents over Kafka; needs Java 17 and Maven')
    .option('--temporal-namespace <name>', 'Temporal namespace (default "default")')
    .addOption(
      new Option('--with <operator>', 'an operator beside it, with a simulated database').choices([
        'oceanbase',
      ]),
    )
    .addOption(yesOption())
    .addOption(outputOption())
    .action((flags: UpFlags, self: Command) =>
      perform(self, async (context) => (await import('../work/up.js')).bringUp(context, flags)),
    );
  addExamples(command, [
    ['up', 'everything, in ./.drover'],
    ['up --data-dir /tmp/second --ephemeral', 'another one beside it, kept in memory'],
    ['up --ephemeral --placement', 'a hub and two simulated managed clusters, east and west'],
    ['up --ephemeral --hubs hub-a,hub-b', 'a global hub and two hubs'],
    ['up --use-current-cluster', "use kubectl's current cluster; Temporal, bridge and worker run here"],
    ['up --kubeconfig prod.yaml --temporal temporal.example:7233', 'your own cluster and your own Temporal'],
  ]);
}
