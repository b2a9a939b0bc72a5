/** The web console of the local environment. It acts with the data directory's kubeconfig, after a sign-in link (O10.1). */
import { randomBytes } from 'node:crypto';
import { chmod, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSignInLink } from '../components/console/server/sign-in-link.js';
import type { ChildCommand, UpOptions } from './options.js';
import type { DataPaths } from './data/paths.js';
import { stopProcess } from './processes/processes.js';
import { LOCAL_USER_ACCOUNT } from './control-plane/rbac.js';
import { respondsOk } from './network/responds-ok.js';
import type { ProcessRunner } from './processes/runner.js';
import { consoleUrl, serverUrl } from './network/server-url.js';
import {
  isRecordedProcessAlive,
  readState,
  writePrivateFileAtomically,
  type LocalState,
  type PortName,
} from './data/state.js';
import { systemNamespace } from './control-plane/system-namespace.js';

const STOP_GRACE_MS = 5000;

/**
 * Updates what the state records for the console: it adds the operator's API groups, and forgets a console that has
 * died and is no longer wanted, which would otherwise keep the environment degraded.
 */
export async function updateConsoleState(
  state: LocalState,
  { operator, console: command }: Pick<UpOptions, 'operator' | 'console'>,
): Promise<void> {
  const groups = (operator?.manifests ?? [])
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    // A CRD's name is PLURAL.GROUP.
    .map(({ metadata: { name } }) => name.slice(name.indexOf('.') + 1));
  if (groups.length > 0) state.flowGroups = [...new Set([...(state.flowGroups ?? []), ...groups])];
  if (command === undefined && !(await isRecordedProcessAlive(state.processes.console)))
    delete state.processes.console;
}

/** Starts the console. One that runs with other settings, such as without a new operator's kinds, is restarted. */
export async function startConsole(
  child: ChildCommand,
  runner: ProcessRunner,
  { paths, hasServer, env }: { paths: DataPaths; hasServer: boolean; env: NodeJS.ProcessEnv },
): Promise<void> {
  const { state } = runner;
  await ensureSessionKey(paths.consoleKey);
  const flags = buildConsoleFlags(state, { paths, hasServer, env });
  const running = state.processes.console;
  if (running !== undefined && running.command.slice(-flags.length).join() !== flags.join()) {
    await stopProcess(running, STOP_GRACE_MS);
    delete state.processes.console;
  }
  await runner.ensure({
    name: 'console',
    command: child.command,
    args: [...child.args, ...flags],
    env: { KUBECONFIG: undefined, ...child.env },
    log: join(paths.logs, 'console.log'),
    ready: () => respondsOk(`http://127.0.0.1:${state.ports.consoleHealth}/readyz`),
    readyTimeoutMs: 60_000,
  });
}

/** The settings are flags, so that the process record shows them and no inherited variable overrides them. */
export function buildConsoleFlags(
  state: LocalState,
  { paths, hasServer, env }: { paths: DataPaths; hasServer: boolean; env: NodeJS.ProcessEnv },
): string[] {
  const ports = state.ports as Record<PortName, number>;
  // The variable adds the groups of operators that the user runs.
  const flowGroups = [...(state.flowGroups ?? []), env.DROVER_CONSOLE_FLOW_GROUPS ?? ''].filter(Boolean);
  const settings = {
    url: consoleUrl(ports),
    host: '127.0.0.1',
    port: ports.console,
    'health-host': '127.0.0.1',
    'health-port': ports.consoleHealth,
    kubeconfig: paths.kubeconfig,
    // A token lets the user try the console as another identity.
    'sign-in': 'link,token',
    'session-key': paths.consoleKey,
    ...(flowGroups.length > 0 && { 'flow-groups': flowGroups.join(',') }),
    ...(state.mode.temporal === 'embedded' && { 'temporal-ui-url': `http://127.0.0.1:${ports.temporalUi}` }),
    ...(hasServer && {
      'iac-server-url': serverUrl(ports),
      'iac-account': env.DROVER_CONSOLE_IAC_ACCOUNT || `${systemNamespace}/${LOCAL_USER_ACCOUNT}`,
    }),
  };
  return Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
}

/** An existing key is kept, so that open pages stay signed in when the console restarts. */
async function ensureSessionKey(path: string): Promise<void> {
  try {
    await chmod(path, 0o600);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    await writePrivateFileAtomically(path, `${randomBytes(32).toString('base64')}\n`);
  }
}

/**
 * Creates a sign-in link to a data directory's console.
 *
 * @param path the page to open
 * @returns undefined if the console is not running
 */
export async function createLocalSignInLink(paths: DataPaths, path?: string): Promise<string | undefined> {
  const state = await readState(paths.state);
  const port = state?.ports.console;
  if (port === undefined || !(await isRecordedProcessAlive(state?.processes.console))) return undefined;
  const key = await readFile(paths.consoleKey, 'utf8');
  return createSignInLink({ url: consoleUrl({ console: port }), key, path });
}
