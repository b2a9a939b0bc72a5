import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toGitVariables } from '../../../api/terraform/source/git-credentials.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { withModuleCredentials } from './module-credentials.js';

/** Runs a git command that uses no network, in the environment of `init`. */
async function askGit(args: string[], { input = '', env = {} } = {}): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), "drover it's "));
  onTestFinished(() => rm(root, { recursive: true }));
  const credentials = { https: { username: 'u', password: 'p$a"ss' } };
  const variables = toGitVariables({ url: 'https://git.example.test/team/infra', credentials });
  const engine = {
    env: { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: '1', ...env },
  } as unknown as ReadyEngine;
  let output = '';
  await withModuleCredentials(
    { paths: { root }, env: {} } as OperationContext,
    { engine, variables },
    (_, ready) => {
      output = execFileSync('git', args, {
        env: ready.env,
        cwd: root,
        input,
        encoding: 'utf8',
        stdio: 'pipe',
      });
      return Promise.resolve();
    },
  );
  expect(await readdir(root)).toEqual([]);
  return output.trim();
}

it('gives the password to the origin of the repository, and to no other [T23.3]', async () => {
  const fill = (origin: string) => askGit(['credential', 'fill'], { input: `url=${origin}/a.git\n\n` });
  expect(await fill('https://git.example.test')).toContain('password=p$a"ss');
  for (const origin of [
    'http://git.example.test',
    'https://git.example.test:8443',
    'https://a.git.example.test',
  ])
    await expect(fill(origin)).rejects.toThrow('could not read Username');
});

it('reaches SSH sources on the same host over HTTPS, unless the workspace configures SSH [T23.3]', async () => {
  const resolve = (url: string, env = {}) => askGit(['ls-remote', '--get-url', url], { env });
  const own = 'ssh://git@git.example.test/team/a.git';
  expect(await resolve(own)).toBe('https://git.example.test/team/a.git');
  expect(await resolve('git@other.example.test:a.git')).toBe('git@other.example.test:a.git');
  expect(await resolve(own, { GIT_SSH_COMMAND: 'false' })).toBe(own);
});

it("keeps the workspace's own git settings [T23.3]", async () => {
  const env = { GIT_CONFIG_COUNT: '1', GIT_CONFIG_KEY_0: 'a.b', GIT_CONFIG_VALUE_0: 'kept' };
  expect(await askGit(['config', 'a.b'], { env })).toBe('kept');
});
