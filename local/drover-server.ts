import { chmod, mkdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { newSealKey } from '../api/core/seal.js';
import { createDirectoryKeySource } from '../runtime/encryption/key-folder.js';
import { openKeyring, type Keyring } from '../runtime/encryption/keyring.js';
import { mintServerToken, verifyServerToken } from '../runtime/terraform/server-tokens.js';
import { respondsOk } from './network/responds-ok.js';
import type { ChildCommand } from './options.js';
import type { DataPaths } from './data/paths.js';
import type { ProcessSpec } from './processes/processes.js';
import { serverUrl } from './network/server-url.js';
import { writePrivateFileAtomically, type PortName } from './data/state.js';

/** The components that get a token for the server. */
const TOKEN_HOLDERS = ['bridge', 'worker'] as const;

/**
 * Creates the store's keys and the bridge and worker tokens signed with them, readable only by their owner. Existing
 * keys are kept, because the stored data is lost without them.
 */
export async function ensureServerFiles(paths: DataPaths): Promise<void> {
  const { keys, tokens, work } = paths.server;
  for (const folder of [paths.server.root, keys, work]) await mkdir(folder, { recursive: true, mode: 0o700 });
  await chmod(keys, 0o700);
  const open = (): Promise<Keyring> =>
    // A failure to reload the keyring does not matter in this short-lived process.
    openKeyring({ source: createDirectoryKeySource(keys), onFault: () => undefined });
  if (Object.keys(await createDirectoryKeySource(keys)()).length === 0) {
    const { id, value } = newSealKey(new Date());
    // Every file in the directory is read as a key, so the key must appear there atomically.
    const tempFile = join(paths.server.root, id);
    await writePrivateFileAtomically(tempFile, `${value}\n`);
    await rename(tempFile, join(keys, id));
  }
  const keyring = await open();
  for (const purpose of TOKEN_HOLDERS) {
    const file = tokens[purpose];
    const known = await readFile(file, 'utf8').catch(() => '');
    const bearer = await verifyServerToken(keyring, known.trim());
    if (bearer?.purpose === purpose) await chmod(file, 0o600);
    else await writePrivateFileAtomically(file, `${await mintServerToken(keyring, { purpose, id: '' })}\n`);
  }
}

/** Builds the process spec of the server. The process is ready when its `/readyz` returns 200. */
export function serverSpec(
  child: ChildCommand,
  context: { kubeconfig: string; paths: DataPaths; ports: Record<PortName, number>; ephemeral: boolean },
): ProcessSpec {
  const { kubeconfig, paths, ports, ephemeral } = context;
  const { keys, store, storeEphemeral } = paths.server;
  // If the user sets the server's variable for a database, that database replaces the store directory.
  const ownDatabase = child.env?.DROVER_STORE_URL ?? process.env.DROVER_STORE_URL;
  return {
    name: 'server',
    command: child.command,
    args: child.args,
    env: {
      KUBECONFIG: undefined,
      DROVER_KUBECONFIG: kubeconfig,
      DROVER_STORE_DIR: ownDatabase ? undefined : ephemeral ? storeEphemeral : store,
      DROVER_STORE_KEYS: keys,
      // A user may sign in to the console with a token, which has the API server's audience.
      DROVER_LOG_API_TOKENS: process.env.DROVER_LOG_API_TOKENS ?? 'true',
      DROVER_HOST: '127.0.0.1',
      DROVER_PORT: String(ports.server),
      DROVER_TLS_CERT: undefined,
      DROVER_TLS_KEY: undefined,
      // The callback URL for run tasks on this machine.
      DROVER_PUBLIC_URL: process.env.DROVER_PUBLIC_URL || `http://127.0.0.1:${ports.serverPublic}`,
      DROVER_PUBLIC_HOST: '127.0.0.1',
      DROVER_PUBLIC_PORT: String(ports.serverPublic),
      DROVER_METRICS_PORT: String(ports.serverMetrics),
      DROVER_HEALTH_PORT: String(ports.serverHealth),
      ...child.env,
    },
    log: join(paths.logs, 'server.log'),
    ready: () => respondsOk(`http://127.0.0.1:${ports.serverHealth}/readyz`),
    readyTimeoutMs: 60_000,
  };
}

/**
 * Returns the environment variables that point the bridge and the worker to the server. In the local environment, where
 * everything runs on the user's own machine, configurations may run as the worker.
 */
export function iacEnvironment(
  name: (typeof TOKEN_HOLDERS)[number],
  context: {
    paths: DataPaths;
    ports: Record<PortName, number>;
    embedded: boolean;
    engines: string | undefined;
  },
): Record<string, string> {
  const { paths, ports, embedded, engines } = context;
  return {
    DROVER_IAC_SERVER_URL: serverUrl(ports),
    DROVER_IAC_SERVER_TOKEN: paths.server.tokens[name],
    ...(name === 'worker' && {
      DROVER_IAC_WORK_DIR: paths.server.work,
      ...(embedded && { DROVER_IAC_LOCAL_EXECUTION: 'true' }),
      ...(engines !== undefined && { DROVER_ENGINES: engines }),
    }),
  };
}
