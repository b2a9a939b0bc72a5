import { spawn } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunnerOrder } from '../../../api/terraform/operation/runner-order.js';
import { packageRoot } from '../../../runtime/package-root.js';
import { folderPaths } from './folder.js';
import { PRIVATE_FILE, createPrivateFolder, writeOnce } from '../../../runtime/terraform/durable-files.js';

/** The worker's environment variables that a runner needs, in addition to those that it passes through to engines. */
const REQUIRED_VARIABLES = [
  'PATH',
  'DROVER_ENGINES',
  'LANG',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  'GIT_SSL_CAINFO',
  'NODE_EXTRA_CA_CERTS',
  // For engine downloads.
  ...['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY', 'http_proxy', 'https_proxy', 'no_proxy'],
];

/** The path of the built runner script. */
export const runnerScriptPath = (): string => join(packageRoot(), 'dist', 'programs', 'runner.js');

/** Writes an order to a folder. An existing order is kept. */
export async function writeRunnerOrder(folder: string, order: RunnerOrder): Promise<void> {
  await createPrivateFolder(folder);
  await writeOnce(folderPaths(folder).order, JSON.stringify(order));
}

/**
 * Starts a runner for a folder in its own session, so that it outlives its parent. It is safe to repeat: the first
 * runner claims the folder and the others exit.
 *
 * @param options.program defaults to {@link runnerScriptPath}
 * @returns the runner's PID
 * @throws Error if it cannot be started
 */
export async function startRunner(options: {
  folder: string;
  order: Pick<RunnerOrder, 'passEnvironment'>;
  env: NodeJS.ProcessEnv;
  program?: string;
}): Promise<number> {
  const { folder, order, env, program = runnerScriptPath() } = options;
  const log = await open(folderPaths(folder).log, 'a', PRIVATE_FILE);
  try {
    const names = order.passEnvironment.includes('*')
      ? Object.keys(env)
      : [...REQUIRED_VARIABLES, ...order.passEnvironment];
    const child = spawn(process.execPath, ['--max-semi-space-size=1', program, folder], {
      cwd: folder,
      env: Object.fromEntries(names.flatMap((name) => (env[name] === undefined ? [] : [[name, env[name]]]))),
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
    });
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', reject);
    });
    child.unref();
    return child.pid!;
  } finally {
    await log.close();
  }
}
