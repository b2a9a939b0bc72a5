import type { Command } from 'commander';
import { addExamples, type Perform } from '../../core/commands/shared.js';

/** `drover generate operator`. */
export function addGenerate(program: Command, perform: Perform): void {
  const generate = program.command('generate').description('write files from definitions');
  generate
    .command('operator')
    .description('write the CRDs, roles and reference of an operator; -n names the namespace of its accounts')
    .argument('<module>', 'JavaScript file whose default export comes from defineOperator; it is run')
    .requiredOption('--to <dir>', 'folder to write to')
    .action((module: string, { to }: { to: string }, self: Command) =>
      perform(self, async (context) => (await import('../work/generate.js')).generate(context, module, to)),
    );
  addExamples(generate, [
    ['generate operator dist/operator.js --to manifests', 'crds.yaml, rbac.yaml and reference.md'],
  ]);
}
