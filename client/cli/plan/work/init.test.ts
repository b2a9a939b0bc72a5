import { chmod, mkdir, mkdtemp, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createTestCli } from '../../testing/command-line.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'drover-init-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

async function drover(...args: string[]) {
  const { program, out, notes, codes } = createTestCli();
  await program.parseAsync(args, { from: 'user' });
  return { output: [...out, ...notes].join('\n'), code: codes[0] };
}

describe('drover init', () => {
  it('writes files that validate accepts without a warning', async () => {
    const target = join(dir, 'new', 'plans');
    expect((await drover('init', target)).code).toBe(0);
    expect(await drover('validate', target, '--strict')).toMatchObject({ code: 0 });
  });

  it('references schemas that are found after the directory is moved', async () => {
    await drover('init', join(dir, 'old'));
    await rename(join(dir, 'old'), join(dir, 'moved'));
    for (const file of ['10-workflow.yaml', '20-plan.yaml', '30-execution.yaml']) {
      const text = await readFile(join(dir, 'moved', file), 'utf8');
      const [, schema = ''] = /^# yaml-language-server: \$schema=(\.\/.*)\n/.exec(text) ?? [];
      const { title } = JSON.parse(await readFile(join(dir, 'moved', schema), 'utf8')) as { title: string };
      expect(text).toContain(`\nkind: ${title}\n`);
    }
  });

  it('quotes the paths in the next commands, and leaves out "up" for a cluster', async () => {
    const target = join(dir, 'my plans');
    const { output } = await drover('init', target, '--context', 'prod');
    expect(output).toContain(`drover --context prod kubectl apply -f '${target}/00-rbac.yaml'`);
    expect(output).not.toContain('drover up');
  });

  it('with --operator, writes a project that takes no package named drover from a registry', async () => {
    const target = join(dir, 'my operator');
    const { output, code } = await drover('init', '--operator', target);
    expect(code).toBe(0);
    expect(output).toContain(`cd '${target}'`);
    expect((await readdir(target)).sort()).toEqual([
      'bundle.yaml',
      'main.ts',
      'operator.ts',
      'package.json',
      'tsconfig.json',
    ]);
    expect(await readFile(join(target, 'package.json'), 'utf8')).not.toContain('"drover"');
  });

  it('with --operator, names the npm scripts of the project', async () => {
    const { output } = await drover('init', '--operator', dir);
    const { scripts } = JSON.parse(await readFile(join(dir, 'package.json'), 'utf8')) as { scripts: object };
    const named = [...output.matchAll(/npm (?!install)(?:run )?(\w+)/g)].map(([, name]) => name);
    expect(named).toEqual(Object.keys(scripts));
  });

  it('with --operator, leaves an existing package.json alone', async () => {
    await writeFile(join(dir, 'package.json'), '{}');
    await expect(drover('init', '--operator', dir)).rejects.toThrow('already contains package.json');
    expect(await readdir(dir)).toEqual(['package.json']);
  });

  it('writes nothing if one of the files exists', async () => {
    await writeFile(join(dir, '20-plan.yaml'), 'mine');
    await expect(drover('init', dir)).rejects.toThrow(
      `${dir} already contains 20-plan.yaml, so nothing was written; choose another directory or move the existing files away`,
    );
    expect(await readdir(dir)).toEqual(['20-plan.yaml']);
    expect(await readFile(join(dir, '20-plan.yaml'), 'utf8')).toBe('mine');
  });

  it('does not write through a dangling link', async () => {
    await symlink(join(dir, 'elsewhere'), join(dir, '00-rbac.yaml'));
    await expect(drover('init', dir)).rejects.toThrow('already contains 00-rbac.yaml');
    expect(await readdir(dir)).toEqual(['00-rbac.yaml']);
  });

  it('removes what it has written when a later file fails', async () => {
    await writeFile(join(dir, '.schemas'), 'a file in place of the directory');
    await expect(drover('init', dir)).rejects.toThrow(`cannot write to ${dir} (not a directory)`);
    expect(await readdir(dir)).toEqual(['.schemas']);
  });

  // File permissions do not apply to root.
  it.skipIf(process.getuid?.() === 0)('rejects a read-only directory', async () => {
    const target = join(dir, 'read-only');
    await mkdir(target);
    await chmod(target, 0o555);
    await expect(drover('init', target)).rejects.toThrow(/permission denied.*choose a directory/);
    expect(await readdir(target)).toEqual([]);
  });
});
