import type { Command } from 'commander';
import { addExamples, type CommandRunner } from './shared.js';

export function addKubectl(program: Command, perform: CommandRunner): void {
  const command = program
    .command('kubectl')
    .summary('run kubectl against the selected cluster')
    .description(
      'Run kubectl with the same kubeconfig as the other commands. All arguments after "kubectl" are passed to kubectl, except --data-dir. Put any other Drover flags before "kubectl". Exits with the exit code of kubectl.',
    )
    .argument('[args...]', 'arguments to pass to kubectl')
    .action((args: string[], _options: unknown, self: Command) =>
      perform(self, async (context) => (await import('../work/kubectl.js')).runKubectlCommand(context, args)),
    );
  addExamples(command, [
    ['kubectl get drpx -w', 'Watch executions with kubectl'],
    [
      '--data-dir /tmp/second kubectl apply -f plan.yaml',
      'Apply a manifest to the cluster of another data directory',
    ],
  ]);
}
