import { type Command, Option } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { InitNamespaceOptions } from '../work/init-namespace.js';
import { readSecretsOption } from './shared.js';

type InitOptions = InitNamespaceOptions & { operator?: boolean; recipe?: string | true };

const listNamespaceOptions = (): Option[] => [
  new Option(
    '--from-namespace <name>',
    'write an application that moves this namespace between two clusters instead (repeat it to add namespaces)',
  )
    .argParser(collectRepeatedOption)
    .conflicts(['allNamespaces', 'selector']),
  new Option(
    '-A, --all-namespaces',
    'write one application for each of all namespaces that run on one cluster',
  ),
  new Option('-l, --selector <labels>', 'like --all-namespaces, for the namespaces that you select by label'),
  new Option('--primary <context>', 'kubeconfig context of the cluster on which it normally runs'),
  new Option('--standby <context>', 'kubeconfig context of the cluster on which it has zero replicas'),
  new Option(
    '--exclude <kind/name>',
    'let moves leave this workload alone; NAMESPACE/KIND/NAME works too (repeatable)',
  ).argParser(collectRepeatedOption),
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
    .summary('write the application for a namespace, a recipe or a starter')
    .description(
      'Write 00-rbac.yaml, 10-workflow.yaml, 20-plan.yaml and 30-execution.yaml, which run unchanged in the local environment and on a cluster. Their JSON Schemas are written to .schemas, so that an editor with yaml-language-server can complete and validate the fields; commit that directory with the files. If any of the files exists, nothing is written.\n\nWith --from-namespace, read the application from two clusters, change neither, and write a DRApplication and its RBAC for the namespace NAME-dr, or that of -n. Run again, it only adds what is missing, such as an entry for a new claim. It converts the plans that release 0.4.0 generated in the directory.',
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
    ['init dr -l dr=yes --primary east --standby west', 'protect each namespace with a label'],
    ['init', 'generate the files in the current directory'],
    ['init dr/shop', 'generate the files in a new directory'],
    ['init --recipe scale-down', 'write a recipe with the RBAC that it needs'],
    ['init --operator my-operator', 'generate an operator project in a new directory'],
  ]);
}
