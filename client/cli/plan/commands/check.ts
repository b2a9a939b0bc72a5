import { type Command, InvalidArgumentError } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { ClusternetOptions } from '../work/check.js';

const DEFAULT_TIMEOUT_S = 60;

export function addCheck(program: Command, perform: CommandRunner): void {
  const group = program
    .command('check')
    .summary('test the systems that plans depend on')
    .description('Test the systems in a cluster that plans depend on.');
  const command = group
    .command('clusternet')
    .summary('check that a Clusternet installation behaves as Drover expects')
    .description(
      'Deploy a ConfigMap to one or two member clusters, then localize, move and remove it, and report the result of each step. The check creates a namespace, a Manifest, a Subscription and Localizations, all named drover-check-…, and the ConfigMap in the "default" namespace of the member clusters. It deletes them all at the end. Exits with code 1 if a check fails.',
    )
    .option(
      '--clusters <names>',
      'ManagedClusters to test with (default: the first two that are Ready)',
      parseClusterNames,
    )
    .option(
      '--timeout <seconds>',
      'maximum time to wait for each step',
      parseTimeoutSeconds,
      DEFAULT_TIMEOUT_S,
    )
    .option('--keep', 'keep the created objects for inspection')
    .addOption(yesOption())
    .addOption(outputOption())
    .action((options: ClusternetOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/check.js')).checkClusternet(context, options)),
    );
  addExamples(command, [
    ['check clusternet --context parent', 'test with the first two clusters that are Ready'],
    [
      'check clusternet --clusters site-a,site-b --yes -o json',
      'test with specific clusters and print the results as JSON',
    ],
  ]);
  addExamples(group, [['check clusternet', 'test the Clusternet behavior that Drover depends on']]);
  command.copyInheritedSettings(group);
}

function parseClusterNames(text: string): string[] {
  const names = text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  if (names.length === 1 || (names.length === 2 && names[0] !== names[1])) return names;
  throw new InvalidArgumentError('expected one or two different names, such as site-a,site-b.');
}

function parseTimeoutSeconds(text: string): number {
  const seconds = Number(text);
  if (Number.isInteger(seconds) && seconds >= 1 && seconds <= 3600) return seconds;
  throw new InvalidArgumentError('expected a whole number of seconds from 1 to 3600.');
}
