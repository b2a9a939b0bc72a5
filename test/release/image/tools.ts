/** Finds or installs the tools that the image and compose tests need. */
import { execFile } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { isExecutable } from '../../../local/binaries-lookup.js';
import { ensureCondaPackage } from '../../support/conda.js';

/** Runs a command and returns its output. A failure throws with the end of both streams. */
export async function run(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const options = { env: { ...process.env, ...env }, maxBuffer: 64 << 20 };
  try {
    return (await promisify(execFile)(command, args, options)).stdout;
  } catch (error) {
    const { message, stdout = '' } = error as Error & { stdout?: string };
    throw new Error(`${stdout.slice(-3000)}\n${message}`, { cause: error });
  }
}

/** Reports a long step, runs it, and reports its duration. */
export async function withProgress<T>(step: string, work: () => Promise<T>): Promise<T> {
  const started = Date.now();
  process.stderr.write(`[image] ${step} …\n`);
  const result = await work();
  process.stderr.write(`[image] ${step}: ${Math.round((Date.now() - started) / 1000)} s\n`);
  return result;
}

async function findOnPath(name: string): Promise<string | undefined> {
  for (const folder of (process.env.PATH ?? '').split(delimiter))
    if (await isExecutable(join(folder, name))) return join(folder, name);
  return undefined;
}

/** Installs a Debian package if its command is missing. */
export async function ensureDebianTool(name: string, debianPackage = name): Promise<void> {
  if ((await findOnPath(name)) !== undefined) return;
  if (process.getuid?.() !== 0 || (await findOnPath('apt-get')) === undefined)
    throw new Error(
      `${name} is not on the PATH: install it on Debian or Ubuntu with "sudo apt-get install ${debianPackage}"`,
    );
  await withProgress(`installing ${name}`, async () => {
    await run('apt-get', ['update']);
    await run('apt-get', ['install', '--yes', '--no-install-recommends', debianPackage], {
      DEBIAN_FRONTEND: 'noninteractive',
    });
  });
}

/** Returns the path of docker-compose: from the PATH, or installed once from conda-forge. */
export async function ensureDockerCompose(): Promise<string> {
  const found = await findOnPath('docker-compose');
  return found ?? join(await ensureCondaPackage('docker-compose'), 'bin', 'docker-compose');
}
