import { once } from 'node:events';
import { errorMessage } from '../../../../api/core/errors.js';
import { serveLocalConsole } from '../../../../components/console/server/local.js';
import { CONSOLE } from '../../../../components/console/server/options.js';
import { createLocalSignInLink } from '../../../../local/console.js';
import { readState } from '../../../../local/data/state.js';
import type { Option } from '../../../../runtime/options/option.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { chooseKubeconfig, loadKubeconfig, type ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { oneLine } from '../../core/render/text.js';
import { resolveServerAccess, type ServerAccess, type ServerOptions } from '../../terraform/server/access.js';

export interface ConsoleFlags extends ServerOptions {
  port?: string;
  flowGroups?: string;
  temporalUiUrl?: string;
}

const LINK_NOTE = 'the link works once, for 5 minutes';

/** Prints a sign-in link: to the local environment's console if that is what the flags select, or else to a new one. */
export async function runConsoleCommand(context: CommandContext, flags: ConsoleFlags): Promise<number> {
  const { terminal, options, environment } = context;
  const settings = readSettings(flags);
  const source = await chooseKubeconfig(options, environment);
  // The running console cannot honor any flag of this command.
  const isDefault = options.context === undefined && Object.keys(flags).length === 0;
  const link =
    source.kind === 'embedded' && isDefault ? await createLocalSignInLink(source.paths) : undefined;
  if (link !== undefined) {
    terminal.out(link);
    terminal.note(`this is the console of the local environment; ${LINK_NOTE}`);
    return EXIT.ok;
  }

  const cluster = await context.openCluster();
  const { local } = cluster;
  await checkServerFlags(context, cluster, flags);
  const server = await serveLocalConsole({
    kubeConfig: await loadKubeconfig(source, options.context, environment.env),
    port: settings.port ?? 0,
    namespace: cluster.namespace,
    systemNamespace: environment.env['DROVER_NAMESPACE'] || undefined,
    flowGroups: settings.flowGroups ?? (local && (await readState(local.paths.state)))?.flowGroups ?? [],
    temporalUiUrl: settings.temporalUiUrl ?? local?.endpoints.temporalUi ?? undefined,
    stateServer: () => resolveAccessForPage(context, cluster, flags),
    log: { info: () => undefined, warn: (fields, message) => terminal.note(formatWarning(fields, message)) },
  });
  const interrupt = onInterrupt();
  terminal.out(server.createLink());
  terminal.note(`serving the console for context ${cluster.context}; ${LINK_NOTE}; press Ctrl-C to stop`);
  await once(interrupt.signal, 'abort');
  interrupt.dispose();
  await server.close();
  return EXIT.ok;
}

/** The flags accept what the server's options of the same names accept. */
function readSettings({ port, flowGroups, temporalUiUrl }: ConsoleFlags) {
  const { options } = CONSOLE;
  return {
    port: readFlag('--port', options.port, port),
    flowGroups: readFlag('--flow-groups', options['flow-groups'], flowGroups),
    temporalUiUrl: readFlag('--temporal-ui-url', options['temporal-ui-url'], temporalUiUrl),
  };
}

function readFlag<T>(flag: string, option: Option<T>, text: string | undefined): T | undefined {
  if (text === undefined) return undefined;
  const result = option.read(text);
  if ('problem' in result) throw usageError(`${flag} is ${JSON.stringify(text)}: ${result.problem}`);
  return result.value;
}

/** Credentials that the user named are tried at once, so that a mistake is reported here and not on a page. */
async function checkServerFlags(
  context: CommandContext,
  cluster: ClusterConnection,
  flags: ServerOptions,
): Promise<void> {
  if (flags.account === undefined && flags.tokenFile === undefined) return;
  const { url, identity } = await resolveServerAccess(context, cluster, flags);
  context.terminal.note(`Terraform plans and logs are read from ${url} with ${identity}`);
}

/** A page shows only the message of an error, so the message includes the hints. */
async function resolveAccessForPage(
  context: CommandContext,
  cluster: ClusterConnection,
  flags: ServerOptions,
): Promise<ServerAccess> {
  try {
    return await resolveServerAccess(context, cluster, flags);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new Error([error.message, ...error.hints].join('; '), { cause: error });
  }
}

function formatWarning(fields: object, message: string): string {
  const cause = 'err' in fields ? `: ${errorMessage(fields.err)}` : '';
  return oneLine(`warning: ${message}${cause}`);
}
