import { devNull } from 'node:os';
import { lookupPrograms } from '../../../../local/index.js';
import { chooseKubeconfig, NoClusterError } from '../cluster.js';
import { CliError } from '../cli-error.js';
import type { CommandContext } from '../context.js';
import { runAttached } from '../run-attached.js';

/** Extracts `--data-dir` from kubectl's arguments, so that it can end every command line. */
export function extractDataDirFlag(args: readonly string[]): { args: string[]; dataDir?: string } {
  const rest: string[] = [];
  let dataDir: string | undefined;
  for (let index = 0; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    // Arguments after "--" are a command that kubectl runs elsewhere.
    if (arg === '--')
      return { args: [...rest, ...args.slice(index)], ...(dataDir !== undefined && { dataDir }) };
    if (arg === '--data-dir') {
      index += 1;
      dataDir = args[index];
    } else if (arg.startsWith('--data-dir=')) {
      dataDir = arg.slice('--data-dir='.length);
    } else {
      rest.push(arg);
    }
  }
  return { args: rest, ...(dataDir !== undefined && { dataDir }) };
}

function hasOwnFlag(args: readonly string[], flag: RegExp): boolean {
  const end = args.indexOf('--');
  return (end === -1 ? args : args.slice(0, end)).some((arg) => flag.test(arg));
}

/** Whether these arguments only ask kubectl for help, or name a kubeconfig themselves. */
export const needsNoCluster = (args: readonly string[]): boolean =>
  (args[0] ?? 'help') === 'help' || hasOwnFlag(args, /^(--help$|-h$|--kubeconfig(=|$))/);

/** Runs kubectl against the selected cluster and returns its exit code. */
export async function runKubectlCommand(context: CommandContext, given: readonly string[]): Promise<number> {
  const { environment } = context;
  const { args, dataDir } = extractDataDirFlag(given);
  const options = dataDir === undefined ? context.options : { ...context.options, dataDir };
  const source = await chooseKubeconfig(options, environment).catch((error: unknown) => {
    if (needsNoCluster(args)) return undefined;
    // The error advises --context, which must therefore also work after "kubectl".
    if (
      error instanceof NoClusterError &&
      options.dataDir === undefined &&
      hasOwnFlag(args, /^--context(=|$)/)
    )
      return { kind: 'user' } as const;
    throw error;
  });
  const { found } = await lookupPrograms(['kubectl'], environment.env);
  if (found.kubectl === undefined) {
    throw new CliError('kubectl not found on the PATH or in the cache', {
      hints: ['install kubectl, or run "drover up", which provides it when it builds Kubernetes'],
    });
  }
  const env = { ...environment.env };
  // Prevent kubectl from finding a cluster that the user did not select.
  if (source === undefined) env['KUBECONFIG'] = devNull;
  if (source?.kind === 'file') env['KUBECONFIG'] = source.file;
  if (source?.kind === 'embedded') env['KUBECONFIG'] = source.paths.kubeconfig;
  const flags = [
    ...(options.context === undefined ? [] : ['--context', options.context]),
    ...(options.namespace === undefined ? [] : ['--namespace', options.namespace]),
  ];
  return runAttached(found.kubectl.path, [...flags, ...args], env);
}
