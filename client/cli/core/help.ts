/** The layout of help texts (O12.7). */
import { type Command, Help, type HelpConfiguration } from 'commander';
import { groupBy } from '../../../api/core/group-by.js';
import { EXIT_CODE_HELP } from './exit-codes.js';
import { shippedArgument } from './shipped-argument.js';

const WIDTH = 80;

export const HELP_CONFIGURATION: HelpConfiguration = {
  showGlobalOptions: true,
  formatHelp: (command, helper) =>
    command.parent === null
      ? formatOverview(command, helper)
      : Help.prototype.formatHelp.call(helper, command, helper),
};

/** `drover --help`: the names of all commands by task, in 24 lines of 80 columns. */
function formatOverview(program: Command, helper: Help): string {
  const name = program.name();
  const groups = groupBy(helper.visibleCommands(program), (command) => command.helpGroup());
  const indent = Math.max(...[...groups.keys()].map(({ length }) => length)) + 1;
  return `Usage: ${name} COMMAND [options]
Durable disaster recovery and infrastructure runs for Kubernetes.

${[...groups]
  .map(([title, commands]) => {
    const names = commands.map((command) => command.name());
    const lines = helper.boxWrap(names.join(', '), WIDTH - indent).split('\n');
    return title.padEnd(indent) + lines.join(`\n${' '.repeat(indent)}`);
  })
  .join('\n')}

Examples:
  ${name} up
  ${name} kubectl apply -f ${shippedArgument('examples/minimal/plan.yaml')}
  ${name} run hello --watch
  ${name} describe hello-x7k2p          # the name that "run" printed
  ${name} revert hello-x7k2p --watch

"${name} COMMAND --help" shows options and examples.
"${name} help --all" shows what each command does, and the exit codes.
`;
}

/** `drover help --all`. */
export function formatFullHelp(program: Command, asKubectlPlugin: boolean): string {
  const clusters = asKubectlPlugin
    ? 'Commands use the same cluster as kubectl, unless you pass --kubeconfig, --context or --data-dir.'
    : 'Commands use the cluster selected by --kubeconfig, --context or --use-current-cluster, or else the running local\nenvironment. Setting KUBECONFIG alone never selects a cluster.';
  const helper = program.createHelp();
  helper.prepareContext({ helpWidth: program.configureOutput().getOutHelpWidth?.() });
  return `${Help.prototype.formatHelp.call(helper, program, helper)}\n${clusters}\n\n${EXIT_CODE_HELP}`;
}
