/** Sets up a stack's worker with both engines and the test provider. */
import { execFile } from 'node:child_process';
import { cp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { goTarget } from '../../runtime/go-target.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';
import { ensureRealProviders } from '../terraform/support/real-providers.js';

/** Installs the engines, builds the provider, and restarts the worker. */
export async function prepareEngines(): Promise<void> {
  const { workerEnv } = await ensureRealProviders();
  const cliConfig = await buildMirror();
  await stop('worker');
  await restartDeadComponents({}, { ...workerEnv, DROVER_IAC_CLI_CONFIG: cliConfig });
}

/**
 * Builds the provider into a filesystem mirror as versions 1.0.0 and 2.0.0.
 * @returns the path of a CLI configuration file that uses the mirror
 */
async function buildMirror(): Promise<string> {
  const mirror = join(tmpdir(), 'providers');
  const { os, arch } = goTarget();
  const versions = join(mirror, 'drover.test/test/counter');
  const binary = join(versions, '1.0.0', `${os}_${arch}`, 'terraform-provider-counter');
  await promisify(execFile)('go', ['build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', binary], {
    cwd: 'test/iac/provider',
    env: { ...process.env, CGO_ENABLED: '0' },
  }).catch((error: Error) => {
    throw new Error(`cannot build the test provider, which requires Go: ${error.message}`);
  });
  await cp(join(versions, '1.0.0'), join(versions, '2.0.0'), { recursive: true });
  const file = join(mirror, 'mirror.tfrc');
  await writeFile(
    file,
    `provider_installation {\n  filesystem_mirror { path = ${JSON.stringify(mirror)} }\n}\n`,
  );
  return file;
}
