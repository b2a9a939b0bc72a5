import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';

/** `drover engines`. */
export function addEngines(program: Command, perform: CommandRunner): void {
  const command = program
    .command('engines')
    .summary('list or build the engines that execute Terraform runs')
    .description(
      'Manage the terraform and tofu binaries on this machine. Drover searches the files and directories listed in DROVER_ENGINES, then the PATH. A worker with --iac-engine-downloads also downloads the versions that runs need.',
    );
  const list = command
    .command('get')
    .summary('list the engines on this machine')
    .description('List the engines on this machine, in search order.')
    .addOption(outputOption())
    .action((options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/engines.js')).listEngines(context, options.output),
      ),
    );
  addExamples(list, [
    ['engines get', 'list the engines; a workspace with version "latest" uses the newest of its engine'],
  ]);
  const build = command
    .command('build')
    .summary('build OpenTofu from source')
    .description(
      'Build the OpenTofu version that Drover is tested with and store it in the cache, where "drover up" finds it. Requires Go 1.26 or newer. The first build takes several minutes; later calls do nothing.',
    )
    .action((_: unknown, self: Command) =>
      perform(self, async (context) => (await import('../work/engines.js')).buildEngine(context)),
    );
  addExamples(build, [['engines build', 'build an engine if none is installed']]);
  addExamples(command, [['engines get', 'list the terraform and tofu binaries on this machine']]);
}
