import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { fileDigest, findEngines } from './engines.js';

let folder: string;
let env: NodeJS.ProcessEnv;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-engines-'));
  env = { PATH: join(folder, 'bin') };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function writeExecutable(path: string, prints: string): Promise<string> {
  const full = join(folder, path);
  await mkdir(join(full, '..'), { recursive: true });
  await writeFile(full, `#!/bin/sh\necho '${prints}'\n`);
  await chmod(full, 0o755);
  return full;
}

const found = async () =>
  (await findEngines({ ...env, PATH: `${env.PATH}:/usr/bin:/bin` })).engines.filter(({ path }) =>
    path.startsWith(folder),
  );

it('finds engines in the files and directories of DROVER_ENGINES, then on the PATH [T2.4]', async () => {
  await writeExecutable('bin/terraform', 'Terraform v1.9.8');
  await writeExecutable('bin/tofu', 'OpenTofu v1.12.6');
  const one = await writeExecutable('one/of-our-own', 'Terraform v1.5.7');
  await writeExecutable('many/terraform_1.11.4', 'Terraform v1.11.4');
  await writeExecutable('many/tofu-1.9.0-rc1', 'OpenTofu v1.9.0-rc1');
  await writeExecutable('many/terraform-docs', 'terraform-docs version v0.19.0');
  await writeExecutable('many/README', 'Terraform v9.9.9');
  env.DROVER_ENGINES = `${one}:${join(folder, 'many')}`;
  expect((await found()).map(({ name, version, source }) => `${name} ${version} ${source}`)).toEqual([
    'terraform 1.5.7 DROVER_ENGINES',
    'terraform 1.11.4 DROVER_ENGINES',
    'opentofu 1.9.0-rc1 DROVER_ENGINES',
    'terraform 1.9.8 PATH',
    'opentofu 1.12.6 PATH',
  ]);
});

it('lists a binary once, under the first path found', async () => {
  const real = await writeExecutable('bin/terraform', 'Terraform v1.9.8');
  await mkdir(join(folder, 'links'));
  await symlink(real, join(folder, 'links', 'terraform'));
  env.DROVER_ENGINES = join(folder, 'links');
  expect((await found()).map(({ path }) => path)).toEqual([join(folder, 'links', 'terraform')]);
});

it('skips a configured path that is not an engine, and gives the reason [T2.4]', async () => {
  const text = join(folder, 'text');
  await writeFile(text, 'x');
  const other = await writeExecutable('terraform', 'nothing of the kind');
  env.DROVER_ENGINES = [join(folder, 'absent'), text, other].join(':');
  const { passedOver } = await findEngines(env);
  expect(passedOver).toEqual([
    { path: join(folder, 'absent'), reason: 'it does not exist' },
    { path: text, reason: 'it is not executable' },
    { path: other, reason: 'it does not report a Terraform or OpenTofu version' },
  ]);
});

it('reports an engine that is killed while it prints its version [T2.4]', async () => {
  const path = await writeExecutable('bin/terraform', '');
  await writeFile(path, '#!/bin/sh\nkill -KILL $$\n');
  const { passedOver } = await findEngines(env);
  expect(passedOver).toEqual([{ path, reason: 'it was ended by SIGKILL (check the memory limit)' }]);
});

it('does not pass secrets from the environment to the version command', async () => {
  await writeExecutable('bin/terraform', 'Terraform v1.9.8');
  await writeFile(
    join(folder, 'bin/terraform'),
    `#!/bin/sh\necho "Terraform v1.9.8"; env > '${folder}/seen'\n`,
  );
  await findEngines({ PATH: `${folder}/bin:/usr/bin:/bin`, SECRET: 'canary' });
  const { readFile } = await import('node:fs/promises');
  expect(await readFile(join(folder, 'seen'), 'utf8')).not.toContain('canary');
});

it('the digest of a file is its SHA-256', async () => {
  const file = join(folder, 'file');
  await writeFile(file, 'abc');
  expect(await fileDigest(file)).toBe('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad');
});
