import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readState } from '../../../../local/data/state.js';
import {
  createLocalSignInLink,
  down,
  supervise,
  up,
  type ChildCommand,
  UpInterrupted,
  type UpOptions,
  type UpResult,
} from '../../../../local/index.js';
import { buildNodeCommand } from '../../../../local/processes/node-program.js';
import { oceanbaseOperator } from '../../../../local/operator.js';
import { dataPaths } from '../../../../local/data/paths.js';
import { packageRoot } from '../../../../runtime/package-root.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import { quoteShellWord, type CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { printProgress } from '../../core/local-progress.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { type Field, fieldLines } from '../../core/render/fields.js';
import { shippedArgument } from '../../core/shipped-argument.js';

export interface UpFlags {
  ephemeral?: boolean;
  foreground?: boolean;
  console?: boolean;
  sites?: boolean;
  placement?: boolean;
  hubs?: string;
  kafka?: boolean;
  temporalNamespace?: string;
  yes?: boolean;
  with?: 'oceanbase';
  output?: OutputFormat;
}

/** Starts the local environment. With `--foreground`, supervises it until Ctrl-C. */
export async function runUpCommand(context: CommandContext, flags: UpFlags): Promise<number> {
  const { terminal, options: global } = context;
  if (global.context !== undefined) {
    throw usageError(
      "up does not support --context; it uses the kubeconfig's current context",
      'switch with "kubectl config use-context NAME", or pass a --kubeconfig that has that current context',
    );
  }
  if (flags.kafka === true && flags.hubs === undefined)
    throw usageError('--kafka requires --hubs, for example --hubs hub-a,hub-b');
  const root = packageRoot();
  const options: UpOptions = {
    dataDir: context.dataDir,
    crdDir: join(root, 'deploy', 'crds'),
    ...listComponents(root),
    ...(flags.console !== false && { console: componentCommand(root, 'console') }),
    progress: printProgress(terminal),
    env: context.environment.env,
    ...(flags.ephemeral === true && { ephemeral: true }),
    sites: flags.sites,
    ...(flags.placement === true && { placement: {} }),
    ...(flags.hubs !== undefined && {
      hubs: { names: flags.hubs.split(','), transport: flags.kafka === true ? 'kafka' : 'native' },
    }),
    ...(global.kubeconfig !== undefined && { kubeconfig: global.kubeconfig }),
    ...(global.useCurrentCluster === true && { useCurrentCluster: true }),
    ...(global.temporal !== undefined && { temporal: global.temporal }),
    ...(flags.temporalNamespace !== undefined && { temporalNamespace: flags.temporalNamespace }),
    ...(flags.with === 'oceanbase' && { operator: await oceanbaseOperator() }),
    async confirm(what) {
      await confirmAction(terminal, { question: 'Continue?', facts: [['change', what]] }, flags.yes === true);
      return true;
    },
  };
  const interrupt = onInterrupt();
  const result = await upUnlessInterrupted(context, options, interrupt);
  if (flags.output === undefined) await printUpSummary(context, result, flags);
  else
    await printValue(
      terminal,
      {
        kubeconfig: result.kubeconfig,
        kubectl: result.kubectl,
        ...result.endpoints,
        hubs: result.hubs,
        contexts: result.contexts,
        ...(result.sites.length > 0 && { sites: result.sites }),
      },
      flags.output,
    );
  if (flags.foreground !== true) {
    interrupt.dispose();
    return EXIT.ok;
  }

  terminal.note('running in the foreground; press Ctrl-C to stop everything');
  const end = await supervise({ ...options, signal: interrupt.signal });
  interrupt.dispose();
  if (end === 'aborted') await down({ dataDir: context.dataDir, progress: options.progress });
  return EXIT.ok;
}

const listComponents = (root: string): Pick<UpOptions, 'bridge' | 'worker' | 'server'> => ({
  bridge: componentCommand(root, 'crd-bridge'),
  worker: componentCommand(root, 'worker'),
  server: componentCommand(root, 'drover-server'),
});

/** Applies other journal settings to a running local control plane. */
export async function restartLocalComponents(
  { dataDir, terminal, openCluster }: CommandContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const { ephemeral, temporal } = (await readState(dataPaths(dataDir).state))?.mode ?? {};
  await up({
    ...listComponents(packageRoot()),
    dataDir,
    env,
    ephemeral,
    temporal: temporal === 'embedded' ? undefined : temporal,
    temporalNamespace: (await openCluster()).local?.endpoints.temporalNamespace,
    progress: printProgress(terminal),
  });
}

/** Runs `up`. On Ctrl-C, stops the processes that this call started. */
async function upUnlessInterrupted(
  { terminal }: CommandContext,
  options: UpOptions,
  interrupt: ReturnType<typeof onInterrupt>,
): Promise<UpResult> {
  const reportAbort = (): void => {
    if (!interrupt.interrupted()) return;
    terminal.note(
      'interrupted: stopping the processes that were started; press Ctrl-C again to exit now and stop them later with "down"',
    );
  };
  interrupt.signal.addEventListener('abort', reportAbort);
  try {
    return await up({ ...options, signal: interrupt.signal });
  } catch (error) {
    if (!(error instanceof UpInterrupted)) throw error;
    throw new CliError(error.message, { exitCode: EXIT.interrupted, cause: error });
  } finally {
    interrupt.signal.removeEventListener('abort', reportAbort);
  }
}

function componentCommand(root: string, component: Parameters<typeof buildNodeCommand>[0]): ChildCommand {
  const main = join(root, 'dist', 'programs', `${component}.js`);
  if (!existsSync(main)) {
    throw new CliError(`${main} not found: the package is incomplete`, {
      hints: ['reinstall Drover, or rebuild it if this is a source checkout'],
    });
  }
  return buildNodeCommand(component, main);
}

/** Returns the commands to suggest after startup. */
function firstSteps(flags: UpFlags, { sites, contexts }: UpResult): string[] {
  if (contexts !== undefined)
    return [`init dr --from-namespace NAMESPACE --primary ${contexts[0]} --standby ${contexts[1]}`];
  if (flags.with === 'oceanbase')
    return [`kubectl apply -f ${shippedArgument('examples/oceanbase')}`, 'flow watch obcluster/east'];
  if (sites.length > 0)
    return [
      `kubectl apply -f ${shippedArgument('examples/placement/00-policy.yaml')} -f ${shippedArgument('examples/placement/10-shop.yaml')}`,
      'placement watch shop -n retail',
    ];
  const [from, to] = flags.hubs?.split(',') ?? [];
  if (to !== undefined)
    return [
      `hubs add ${from} cluster1 cluster2`,
      `migration run cluster1 cluster2 --from ${from} --to ${to} --watch`,
    ];
  return [`kubectl apply -f ${shippedArgument('examples/minimal/plan.yaml')}`, 'run hello --watch'];
}

async function printUpSummary(context: CommandContext, result: UpResult, flags: UpFlags): Promise<void> {
  const { terminal } = context;
  const { endpoints, kubeconfig, sites, started, elapsedSeconds } = result;
  const style = terminal.outStyle;
  const head = started.length === 0 ? 'already up' : `up after ${elapsedSeconds} s`;
  terminal.out(`${style.sign('Succeeded')} ${style.bold(head)}`);
  const lines = fieldLines(
    [
      ['kubeconfig', kubeconfig],
      ['Kubernetes', endpoints.kubernetes],
      ['Temporal', `${endpoints.temporal}, namespace ${endpoints.temporalNamespace}`],
      ['Temporal UI', endpoints.temporalUi ?? undefined],
      ['State server', endpoints.server ?? undefined],
      ['Console', endpoints.console ?? undefined],
      ['Sites', result.contexts && `the contexts ${result.contexts.join(' and ')} of that kubeconfig`],
      ...Object.entries(result.hubs ?? {}),
      ...sites.flatMap(({ name, kubeconfig: file, knobs }): Field[] => [
        [name, file],
        [`${name} settings`, knobs],
      ]),
    ],
    style,
  );
  for (const line of lines) terminal.out(`  ${line}`);
  const link = await createLocalSignInLink(dataPaths(context.dataDir));
  if (link !== undefined) {
    // The hint omits the flags of the user's own cluster, with which the command would serve a second console.
    const { dataDir } = context.options;
    const again = `${context.program} console${dataDir === undefined ? '' : ` --data-dir ${quoteShellWord(dataDir)}`}`;
    terminal.out(
      `Open the console ${style.dim(`(the link works once, for 5 minutes; "${again}" prints another)`)}:`,
    );
    terminal.out(`  ${link}`);
  }
  terminal.out('Next:');
  for (const step of firstSteps(flags, result)) terminal.out(`  ${context.formatCommand(step)}`);
  terminal.out(`  export KUBECONFIG=${kubeconfig}   # to use kubectl directly`);
}
