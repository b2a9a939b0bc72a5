/** Gives the worker of a stack both engines and the provider of the tests. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { goTarget } from '../../local/binaries-release.js';
import { buildOpenTofu } from '../../local/binaries.js';
import { findEngines } from '../../runtime/engines.js';
import { heal, stop } from '../support/parts.js';

/** Builds what is missing, which takes minutes the first time, and starts the worker anew. */
export async function prepareEngines(): Promise<void> {
  const { engines } = await findEngines(process.env);
  if (!engines.some(({ name }) => name === 'opentofu'))
    await buildOpenTofu({ progress: ({ message }) => void process.stderr.write(`${message}\n`) });
  const cliConfig = await buildMirror();
  await stop('worker');
  await heal({}, { DROVER_IAC_CLI_CONFIG: cliConfig });
}

/** Builds the provider into a filesystem mirror. @returns the CLI configuration that names it */
async function buildMirror(): Promise<string> {
  const mirror = join(tmpdir(), 'providers');
  const { os, arch } = goTarget();
  const program = join(
    mirror,
    'drover.test/test/counter/1.0.0',
    `${os}_${arch}`,
    'terraform-provider-counter',
  );
  await promisify(execFile)(
    'go',
    ['build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', program],
    {
      cwd: 'test/iac/provider',
      env: { ...process.env, CGO_ENABLED: '0' },
    },
  ).catch((error: Error) => {
    throw new Error(`the provider of the tests cannot be built; it needs Go: ${error.message}`);
  });
  const file = join(mirror, 'mirror.tfrc');
  await writeFile(
    file,
    `provider_installation {\n  filesystem_mirror { path = ${JSON.stringify(mirror)} }\n}\n`,
  );
  return file;
}
