import type { Command } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';

/** Registers `drover generate operator`. */
export function addGenerateCommand(program: Command, perform: CommandRunner): void {
  const generate = program.command('generate').description("generate an operator's CRDs, RBAC and reference");
  generate
    .command('operator')
    .description(
      "generate an operator's CRDs, RBAC and reference; -n sets the namespace of its ServiceAccounts",
    )
    .argument(
      '<module>',
      'JavaScript file whose default export comes from defineOperator; the file is executed',
    )
    .requiredOption('--to <dir>', 'output directory')
    .action((module: string, { to }: { to: string }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/generate.js')).generateOperator(context, module, to),
      ),
    );
  addExamples(generate, [
    ['generate operator dist/operator.js --to manifests', 'write crds.yaml, rbac.yaml and reference.md'],
  ]);
}
