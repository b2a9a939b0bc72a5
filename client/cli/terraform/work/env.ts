import { STATES_PATH } from '../../../../api/terraform/run-pin.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getTf, parseTfName } from '../objects.js';
import { resolveServerAccess, type ServerAccess, type ServerOptions } from '../server/access.js';

/** Options of `drover tf env`. */
export interface EnvOptions extends ServerOptions {
  block?: boolean;
  output?: OutputFormat;
}

/** The block must contain no secrets, because engines copy its contents into their plan files. */
const BACKEND_BLOCK = ['terraform {', '  backend "http" {}', '}'];

/** Prints the settings that a user's own engine needs to use the workspace's state. */
export async function printTfEnv(
  context: CommandContext,
  text: string,
  options: EnvOptions,
): Promise<number> {
  const { terminal } = context;
  if (options.block === true) {
    for (const line of BACKEND_BLOCK) terminal.out(line);
    return EXIT.ok;
  }
  const { name } = parseTfName(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'Workspace', name);
  const access = await resolveServerAccess(context, cluster, options);
  const variables = buildBackendVariables(access, workspace.metadata.uid ?? '');
  if (options.output !== undefined) {
    await printValue(terminal, variables, options.output);
    return EXIT.ok;
  }
  terminal.out(`# Workspace ${namespace}/${name}, as ${access.identity}${formatExpiry(access)}.`);
  terminal.out('# Add this to the configuration, in a file such as backend_override.tf:');
  for (const line of BACKEND_BLOCK) terminal.out(`#   ${line}`);
  for (const [key, value] of Object.entries(variables)) terminal.out(`export ${key}=${shellQuote(value)}`);
  terminal.note(`to set them in a shell: eval "$(${context.formatCommand(`tf env ${name}`)})"`);
  return EXIT.ok;
}

function buildBackendVariables({ url, ca, token }: ServerAccess, uid: string): Record<string, string> {
  const address = new URL(`${STATES_PATH}/${uid}`, url).href;
  return {
    TF_HTTP_ADDRESS: address,
    TF_HTTP_LOCK_ADDRESS: address,
    TF_HTTP_UNLOCK_ADDRESS: address,
    TF_HTTP_USERNAME: 'drover',
    TF_HTTP_PASSWORD: token,
    ...(ca !== undefined && { TF_HTTP_CLIENT_CA_CERTIFICATE_PEM: ca }),
  };
}

const formatExpiry = ({ expiresAt }: ServerAccess): string =>
  expiresAt === undefined ? '' : `, until ${expiresAt}`;

/** Quotes arbitrary text for a POSIX shell. */
const shellQuote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
