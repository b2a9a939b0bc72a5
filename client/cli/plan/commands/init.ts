import { type Command, Option } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { InitNamespaceOptions } from '../work/init-namespace.js';
import { readSecretsOption } from './shared.js';

type InitOptions = InitNamespaceOptions & { operator?: boolean; recipe?: string | true };

const listNamespaceOptions = (): Option[] => [
  new Option(
    '--from-namespace <name>',
    'write the plans that move this namespace between two clusters instead',
  ),
  new Option('--primary <context>', 'kubeconfig context of the cluster on which it normally runs'),
  new Option('--standby <context>', 'kubeconfig context of the cluster on which it has zero replicas'),
  new Option('--exclude <kind/name>', 'leave this workload out of the plans (repeatable)').argParser(
    collectRepeatedOption,
  ),
  new Option(
    '--approver <user>',
    'approver of the data and traffic stages (repeatable; default: you)',
  ).argParser(collectRepeatedOption),
  new Option(
    '--approver-group <group>',
    'like --approver, for the members of a group (repeatable)',
  ).argParser(collectRepeatedOption),
  new Option(
    '--system-namespace <name>',
    'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
  ),
  readSecretsOption(),
];

export function addInit(program: Command, perform: CommandRunner): void {
  const command = program
    .command('init')
    .summary('generate the plans for a namespace, a recipe or a starter')
    .description(
      'Write 00-rbac.yaml, 10-workflow.yaml, 20-plan.yaml and 30-execution.yaml, which run unchanged in the local environment and on a cluster. Their JSON Schemas are written to .schemas, so that an editor with yaml-language-server can complete and validate the fields; commit that directory with the files. If any of the files exists, nothing is written.\n\nWith --from-namespace, read the application from two clusters, change neither, and write workflows, a plan for each direction and RBAC for the namespace NAME-dr, or that of -n. Run again, it prints the difference, updates the files that you have not edited, and exits with 1 if an edited one lacks a change.',
    )
    .argument('[dir]', 'directory to write to; it is created if it is missing', '.')
    .option('--operator', 'write a small operator project for the task-flow kit instead')
    .addOption(
      new Option(
        '--recipe [name]',
        'write a recipe and its RBAC instead; without a name, list the recipes',
      ).conflicts('operator'),
    );
  for (const option of listNamespaceOptions()) command.addOption(option.conflicts(['operator', 'recipe']));
  command.action((dir: string, { operator, recipe, ...options }: InitOptions, self: Command) =>
    perform(self, async (context) => {
      if (Object.keys(options).length > 0)
        return (await import('../work/init-namespace.js')).initFromNamespace(context, dir, options);
      if (operator === true) return (await import('../../task-flow/work/init.js')).initOperator(context, dir);
      if (recipe === undefined) return (await import('../work/init.js')).initProject(context, dir);
      const { initRecipe, listRecipes } = await import('../work/init-recipe.js');
      return recipe === true ? listRecipes(context) : initRecipe(context, dir, recipe);
    }),
  );
  addExamples(command, [
    ['init dr --from-namespace shop --primary east --standby west', 'protect a namespace on two clusters'],
    ['init', 'generate the files in the current directory'],
    ['init dr/shop', 'generate the files in a new directory'],
    ['init --recipe scale-down', 'write a recipe with the RBAC that it needs'],
    ['init --operator my-operator', 'generate an operator project in a new directory'],
  ]);
}
