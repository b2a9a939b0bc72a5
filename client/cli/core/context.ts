import {
  type ClusterConnection,
  type ClusterChoice,
  type ClusterEnvironment,
  DEFAULT_DATA_DIR,
  openCluster,
} from './cluster.js';
import { programName } from './program-name.js';
import type { Terminal } from './terminal.js';

export type GlobalOptions = ClusterChoice & {
  color?: boolean;
  /** Location of the payload encryption keys: a directory or `secret:NAMESPACE/NAME`. */
  encryptionKeys?: string;
  /** `--timeout` of a command that watches, in milliseconds. */
  timeout?: number;
};

/** The context passed to every command. */
export interface CommandContext {
  terminal: Terminal;
  /** The name that the CLI was invoked by, such as `drover` or `kubectl dr`. */
  program: string;
  environment: ClusterEnvironment;
  options: GlobalOptions;
  /** The data directory from `--data-dir`, or the default. */
  dataDir: string;
  readonly now: () => number;
  readonly openCluster: () => Promise<ClusterConnection>;
  /** Formats a suggested command line, adding the CLI's name and the flags that select the same cluster. */
  readonly formatCommand: (command: string) => string;
}

export function createCommandContext(parts: {
  terminal: Terminal;
  environment: ClusterEnvironment;
  options: GlobalOptions;
}): CommandContext {
  const { terminal, environment, options } = parts;
  const program = programName(environment);
  return {
    terminal,
    program,
    environment,
    options,
    dataDir: options.dataDir ?? DEFAULT_DATA_DIR,
    now: () => Date.now(),
    openCluster: () => openCluster(options, environment),
    formatCommand: (command) =>
      // Whatever follows "kubectl" is an argument of that program.
      (command.startsWith('kubectl ')
        ? [program, ...clusterFlags(options), command]
        : [program, command, ...clusterFlags(options)]
      ).join(' '),
  };
}

/** Returns the context that `-n NAMESPACE` would have produced. */
export const inNamespace = (context: CommandContext, namespace: string): CommandContext => ({
  ...createCommandContext({ ...context, options: { ...context.options, namespace } }),
  now: context.now,
  openCluster: async () => ({ ...(await context.openCluster()), namespace }),
});

/** Sends progress to standard error, so that standard output contains only the result. */
export function withOutputAsNotes(context: CommandContext): CommandContext {
  const { terminal } = context;
  return {
    ...context,
    terminal: { ...terminal, out: terminal.note, outStyle: terminal.noteStyle, screen: undefined },
  };
}

/** Temporal's `HOST:PORT` from `--temporal` or TEMPORAL_ADDRESS, if set. */
export const temporalAddress = ({
  options,
  environment,
}: Pick<CommandContext, 'options' | 'environment'>): string | undefined =>
  options.temporal ?? (environment.env['TEMPORAL_ADDRESS'] || undefined);

function clusterFlags(options: GlobalOptions): string[] {
  const flags: string[] = [];
  const add = (name: string, value: string | undefined): void => {
    if (value !== undefined) flags.push(name, quoteShellWord(value));
  };
  add('-n', options.namespace);
  add('--context', options.context);
  add('--kubeconfig', options.kubeconfig);
  add('--data-dir', options.dataDir);
  add('--encryption-keys', options.encryptionKeys);
  if (options.useCurrentCluster === true) flags.push('--use-current-cluster');
  return flags;
}

/** Quotes a word for the shell, if needed. */
export const quoteShellWord = (word: string): string =>
  /^[A-Za-z0-9_./:@%+,=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
