import { Command, Option } from 'commander';
import { GLOBAL_HUB_NAMESPACE, MIGRATION } from '../../api/migration/names.js';
import { API_VERSION } from '../../api/core/group.js';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { DEFAULT_DATA_DIR, type ClusterEnvironment } from './core/cluster.js';
import { addApprovalCommands } from './plan/commands/answer.js';
import { addBackup } from './plan/commands/backup.js';
import { addCancel } from './plan/commands/cancel.js';
import { addCheck } from './plan/commands/check.js';
import { addCodec } from './core/commands/codec.js';
import { addCompletion } from './core/commands/completion.js';
import { addDemo } from './core/commands/demo.js';
import { addDescribe } from './plan/commands/describe.js';
import { addDoctor } from './installation/commands/doctor.js';
import { addDown } from './installation/commands/down.js';
import { addEngines } from './terraform/commands/engines.js';
import { addTf } from './terraform/tf-commands.js';
import { addExplain } from './plan/commands/explain.js';
import { addGet } from './plan/commands/get.js';
import { addImport } from './plan/commands/import.js';
import { addInit } from './plan/commands/init.js';
import { addKubectl } from './core/commands/kubectl.js';
import { addHubsCommands, addMigrationComponentCommands } from './migration/commands/hubs.js';
import { addMigrationCommands } from './migration/commands/migration.js';
import { addLogs } from './plan/commands/logs.js';
import { addPlacementCommands } from './placement/commands/placement.js';
import { addPreflight } from './plan/commands/preflight.js';
import { addResolve, addRunRequests } from './plan/commands/resolve.js';
import { addReady } from './plan/commands/ready.js';
import { addReport } from './plan/commands/report.js';
import { addRestore } from './plan/commands/restore.js';
import { addRevert } from './plan/commands/revert.js';
import { addRun } from './plan/commands/run.js';
import type { CommandRunner } from './core/commands/shared.js';
import { addStatus } from './installation/commands/status.js';
import { addUninstall } from './installation/commands/uninstall.js';
import { addUp } from './installation/commands/up.js';
import { addUpgrade } from './plan/commands/upgrade.js';
import { addValidate } from './plan/commands/validate.js';
import { addWatch } from './plan/commands/watch.js';
import { addFlowCommand } from './task-flow/commands/flow.js';
import { addGenerateCommand } from './task-flow/commands/generate.js';
import { addOceanbaseSimCommand } from './task-flow/commands/sim.js';
import { createCommandContext, type GlobalOptions } from './core/context.js';
import { EXIT_CODE_HELP } from './core/exit-codes.js';
import { programName } from './core/program-name.js';
import type { Terminal } from './core/terminal.js';
import { shippedArgument } from './core/shipped-argument.js';
import { addDrill } from './plan/commands/drill.js';

/** The CLI's dependencies. */
export interface CliDependencies {
  version: string;
  environment: ClusterEnvironment;
  /** Creates the terminal after the color option has been parsed. */
  terminal(options: { color?: boolean }): Terminal;
  /** Receives the exit code of the command. */
  exit(code: number): void;
  /**
   * Runs a command's implementation. The default builds a context from the command's options. Code that only validates
   * command lines passes a no-op.
   */
  perform?: CommandRunner;
}

/** Arguments with these names are completed with object names. */
const NAMED_KINDS = {
  plan: { apiVersion: API_VERSION, kind: 'DRPlan' },
  migration: { ...MIGRATION, namespace: GLOBAL_HUB_NAMESPACE },
  execution: { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
  workspace: { apiVersion: TERRAFORM_API, kind: 'Workspace' },
  run: { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
  task: { apiVersion: TERRAFORM_API, kind: 'RunTask' },
};

/** Builds the root command with all subcommands. */
export function buildProgram(parts: CliDependencies): Command {
  const { environment } = parts;
  const name = programName(environment);
  const runWithContext: CommandRunner = async (command, work) => {
    const options = command.optsWithGlobals<GlobalOptions>();
    const terminal = parts.terminal({ ...(options.color !== undefined && { color: options.color }) });
    parts.exit(await work(createCommandContext({ terminal, environment, options })));
  };

  const { perform = runWithContext } = parts;
  const program = new Command(name)
    .description(
      'Durable disaster recovery for Kubernetes. Plans run as Temporal workflows and report progress in the status of their resources.',
    )
    .version(parts.version, '--version', 'print the version')
    .helpOption('-h, --help', 'show help')
    .configureHelp({ showGlobalOptions: true })
    .showSuggestionAfterError()
    .exitOverride()
    .addOption(
      new Option(
        '--data-dir <dir>',
        `data directory of the local environment (default "${DEFAULT_DATA_DIR}")`,
      ),
    )
    .addOption(new Option('--kubeconfig <file>', 'path to the kubeconfig file to use'))
    .addOption(new Option('--context <name>', 'name of the kubeconfig context to use'))
    .addOption(
      new Option(
        '--use-current-cluster',
        'use the cluster that kubectl would use (KUBECONFIG, ~/.kube/config)',
      ),
    )
    .addOption(new Option('-n, --namespace <name>', "namespace to use (default: the context's namespace)"))
    .addOption(new Option('--temporal <host:port>', 'address of the Temporal server'))
    .addOption(
      new Option(
        '--encryption-keys <dir|secret:ns/name>',
        'keys for encrypted Temporal payloads (env: DROVER_ENCRYPTION_KEYS)',
      ),
    )
    .addOption(new Option('--no-color', 'disable colored output (env: NO_COLOR=1)'));

  program.commandsGroup('Getting started:');
  for (const add of [addDemo, addInit]) add(program, perform);
  program.commandsGroup('Local environment:');
  for (const add of [addUp, addDown, addStatus, addDoctor]) add(program, perform);
  program.commandsGroup('Runs:');
  for (const add of [
    addRun,
    addDrill,
    addWatch,
    addCancel,
    addRevert,
    addRunRequests,
    addResolve,
    addApprovalCommands,
  ])
    add(program, perform);
  program.commandsGroup('Inspection and troubleshooting:');
  for (const add of [
    addGet,
    addDescribe,
    addExplain,
    addReady,
    addLogs,
    addReport,
    addCodec,
    addCheck,
    addKubectl,
  ])
    add(program, perform);
  program.commandsGroup('Cluster management:');
  for (const add of [addUpgrade, addBackup, addRestore, addUninstall]) add(program, perform);
  program.commandsGroup('Terraform:');
  for (const add of [addTf, addEngines]) add(program, perform);
  program.commandsGroup('Operators:');
  for (const add of [addFlowCommand, addGenerateCommand, addOceanbaseSimCommand]) add(program, perform);
  program.commandsGroup('Applications with volumes:');
  addPlacementCommands(program, perform);
  program.commandsGroup('Migrations:');
  for (const add of [addMigrationCommands, addHubsCommands, addMigrationComponentCommands])
    add(program, perform);
  program.commandsGroup('Files:');
  for (const add of [addValidate, addPreflight, addImport]) add(program, perform);
  program.commandsGroup('Shell:');
  addCompletion(program, perform, NAMED_KINDS);
  for (const command of program.commands) command.copyInheritedSettings(program);

  return program.addHelpText('after', () => rootHelp(name, environment.asKubectlPlugin));
}

function rootHelp(name: string, asKubectlPlugin: boolean): string {
  const clusters = asKubectlPlugin
    ? 'Commands use the same cluster as kubectl, unless you pass --kubeconfig, --context or --data-dir.'
    : 'Commands use the cluster selected by --kubeconfig, --context or --use-current-cluster, or else the running local\nenvironment. Setting KUBECONFIG alone never selects a cluster.';
  return `
${clusters}

Examples:
  # Start the local environment and run a first plan
  ${name} up
  ${name} kubectl apply -f ${shippedArgument('examples/minimal/plan.yaml')}
  ${name} run hello --watch

  # Inspect and revert the execution, using the name that "run" printed
  ${name} describe hello-x7k2p
  ${name} revert hello-x7k2p --watch

${EXIT_CODE_HELP}`;
}
