import { type Command, Option } from 'commander';
import { DEFAULT_DATA_DIR, type ClusterEnvironment } from './core/cluster.js';
import { addApprovalCommands } from './plan/commands/answer.js';
import { addBackup } from './plan/commands/backup.js';
import { addCancel } from './plan/commands/cancel.js';
import { addCheck } from './plan/commands/check.js';
import { addCodec } from './core/commands/codec.js';
import { addCompletion } from './core/commands/completion.js';
import { addConsole } from './installation/commands/console.js';
import { addDemo } from './core/commands/demo.js';
import { addDoctor } from './installation/commands/doctor.js';
import { addDown } from './installation/commands/down.js';
import { addTakeover } from './plan/commands/takeover.js';
import { addEngines } from './terraform/commands/engines.js';
import { addTf } from './terraform/tf-commands.js';
import { addImport } from './plan/commands/import.js';
import { addInit } from './plan/commands/init.js';
import { addKubectl } from './core/commands/kubectl.js';
import { addHubsCommands, addMigrationComponentCommands } from './migration/commands/hubs.js';
import { addMigrationCommands } from './migration/commands/migration.js';
import { addLogs } from './plan/commands/logs.js';
import { addPlacementCommands } from './placement/commands/placement.js';
import { addPreflight } from './plan/commands/preflight.js';
import { addResolve, addRunRequests } from './plan/commands/resolve.js';
import { addRbac } from './plan/commands/rbac.js';
import { addReady } from './plan/commands/ready.js';
import { addReport } from './plan/commands/report.js';
import { addRestore } from './plan/commands/restore.js';
import { addContinue } from './plan/commands/continue.js';
import { addRevert } from './plan/commands/revert.js';
import { addRun } from './plan/commands/run.js';
import type { CommandRunner } from './core/commands/shared.js';
import { addStatus } from './installation/commands/status.js';
import { addUninstall } from './installation/commands/uninstall.js';
import { addUp } from './installation/commands/up.js';
import { addUpgrade } from './plan/commands/upgrade.js';
import { addValidate } from './plan/commands/validate.js';
import { addFlowCommand } from './task-flow/commands/flow.js';
import { addGenerateCommand } from './task-flow/commands/generate.js';
import { addOceanbaseSimCommand } from './task-flow/commands/sim.js';
import { createCommandContext, type GlobalOptions } from './core/context.js';
import { programName } from './core/program-name.js';
import type { Terminal } from './core/terminal.js';
import { addFailover } from './plan/commands/failover.js';
import { addDrill } from './plan/commands/drill.js';
import { addHelp } from './core/commands/help.js';
import { HELP_CONFIGURATION } from './core/help.js';
import { SuggestingCommand } from './core/suggestions.js';
import { addInspectCommands } from './inspect/commands/shared.js';
import { addVersion } from './inspect/commands/version.js';
import { addJoin } from './plan/commands/join.js';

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

type AddCommands = (program: Command, perform: CommandRunner) => void;

const addInspection: AddCommands = (program, perform) => addInspectCommands(program, perform, 'all');
const addShellCompletion: AddCommands = (program, perform) =>
  addCompletion(program, perform, async (context, position) =>
    (await import('./inspect/completion.js')).listValueCompletions(context, position),
  );

/** The commands by task, in the order of `drover --help`. */
const COMMAND_GROUPS: Record<string, readonly AddCommands[]> = {
  'Get started:': [addDemo, addInit, addJoin, addUp, addDown, addStatus, addDoctor],
  'Inspect:': [addInspection, addLogs, addReport, addConsole],
  'Check a plan:': [addValidate, addRbac, addPreflight, addReady],
  'Run a plan:': [addFailover, addRun, addDrill, addCancel, addContinue, addRevert],
  'Steer a run:': [addApprovalCommands, addRunRequests, addResolve],
  'Other systems:': [addTf, addPlacementCommands, addMigrationCommands, addFlowCommand],
  'Administer:': [
    addUpgrade,
    addBackup,
    addRestore,
    addTakeover,
    addUninstall,
    addImport,
    addCheck,
    addVersion,
  ],
  'Tools:': [
    addKubectl,
    addShellCompletion,
    addCodec,
    addEngines,
    addGenerateCommand,
    addOceanbaseSimCommand,
    addHubsCommands,
    addMigrationComponentCommands,
    addHelp,
  ],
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
  const program = new SuggestingCommand(name)
    .description(
      'Durable disaster recovery for Kubernetes. Plans run as Temporal workflows and report progress in the status of their resources.',
    )
    .version(parts.version, '--version', 'print the version')
    .helpOption('-h, --help', 'show help')
    .configureHelp(HELP_CONFIGURATION)
    .showSuggestionAfterError(false)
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

  for (const [title, commands] of Object.entries(COMMAND_GROUPS)) {
    program.commandsGroup(title);
    for (const add of commands) add(program, perform);
  }
  for (const command of program.commands) command.copyInheritedSettings(program);
  return program;
}
