/** Which commits of a real repository start a run (T24.2, T24.3). */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { checkBranch } from '../../activities/terraform/vcs/check-branch.js';
import type { BranchCheckTask } from '../../workflows/terraform/contract/vcs.js';
import { startGitServer, type GitServer } from './support/git-server.js';

let folder: string;
let git: GitServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-check-branch-'));
  git = await startGitServer(folder);
  await git.commit({ 'envs/prod/main.tf': 'module "a" { source = "../../modules/a" }' }, ['v1']);
});
afterAll(async () => {
  await git.close();
  await rm(folder, { recursive: true, force: true });
});

const check = (task: Partial<BranchCheckTask>, ref = 'main') =>
  checkBranch(
    {
      ...{ kind: 'check', id: '', namespace: 'iac', workspaceName: 'net', deliveries: [], watched: [] },
      ...{ git: { url: `${git.origin('127.0.0.1')}/tree`, ref }, filter: { workdir: 'envs/prod' } },
      ...task,
    },
    {
      reader: { secret: () => Promise.reject(new Error('unexpected Secret')) },
      egress: createEgressPolicy({ allowLoopback: true }),
      env: { ...process.env, GIT_SSL_CAINFO: git.caFile },
      signal: new AbortController().signal,
    },
  );

let changes = 0;
const change = (path: string): Promise<string> => git.commit({ [path]: `# ${(changes += 1)}` });
const head = (): Promise<string> => git.git('rev-parse', 'HEAD');
const pushesOf = (...commits: string[]) => commits.map((commit) => ({ commit }));
async function addUnrelatedCommits(count: number): Promise<void> {
  for (let index = 0; index < count; index += 1)
    await git.git('commit', '--quiet', '--allow-empty', '-m', 'x');
}

it('only records the head at first, and fetches nothing while it stays the same [T24.1]', async () => {
  const previous = await head();
  expect(await check({})).toMatchObject({ head: previous, pushes: [] });
  expect(await check({ previous, deliveries: pushesOf(previous) })).toMatchObject({ pushes: [] });
  await expect(check({}, 'v1')).rejects.toMatchObject({ reason: 'NotABranch' });
});

it('finds each pushed commit that touches the workspace, oldest first, whatever the order of deliveries [T24.2]', async () => {
  const old = await change('envs/prod/old.tf');
  const previous = await change('README.md');
  await change('envs/prod/a.tf');
  const first = await change('README.md');
  const unrelated = await change('modules/b/main.tf');
  const last = await change('modules/a/main.tf');
  const deliveries = pushesOf(unrelated, old, 'f'.repeat(40), first);
  expect(await check({ previous, deliveries })).toMatchObject({
    head: last,
    pushes: [first, last],
    handled: deliveries,
  });
  expect(await check({ previous })).toMatchObject({ pushes: [last] });
  const filter = { workdir: 'envs/prod', paths: ['modules', '!modules/a'] };
  expect(await check({ previous, deliveries, filter })).toMatchObject({ pushes: [unrelated] });
});

it('does not mistake a long push for a force-push, and compares a pull request with where it branches off [T24.3]', async () => {
  const previous = await change('README.md');
  await git.git('checkout', '--quiet', '-b', 'proposal');
  const [unrelated, related] = [await change('notes/a.md'), await change('modules/a/x.tf')];
  await git.git('checkout', '--quiet', 'main');
  await addUnrelatedCommits(60);
  expect(await check({ previous, watched: [previous] })).toMatchObject({ pushes: [], removed: [] });
  // The plan of a commit that cannot be fetched fails with the cause, which is better than no plan.
  const deliveries = [unrelated, related, 'f'.repeat(40)].map((commit) => ({
    commit,
    pullRequest: { number: 1 },
  }));
  const moved = await change('envs/prod/b.tf');
  expect(await check({ previous: moved, deliveries })).toMatchObject({
    pushes: [],
    proposals: deliveries.slice(1),
  });
});

it('plans a pull request that changes a module which only its base uses so far [T24.3]', async () => {
  await change('modules/late/main.tf');
  await git.git('checkout', '--quiet', '-b', 'behind');
  const deliveries = [{ commit: await change('modules/late/main.tf'), pullRequest: { number: 2 } }];
  await git.git('checkout', '--quiet', 'main');
  const previous = await git.commit({
    'envs/prod/late.tf': 'module "late" { source = "../../modules/late" }',
  });
  expect(await check({ previous, deliveries })).toMatchObject({ proposals: deliveries });
});

it('after a force-push, runs the new head and reports the commits that are gone [T24.2] [T24.10]', async () => {
  const kept = await change('README.md');
  const previous = await change('envs/prod/c.tf');
  await git.git('reset', '--quiet', '--hard', kept);
  expect(await check({ previous, watched: [previous, kept], deliveries: pushesOf(previous) })).toMatchObject({
    pushes: [kept],
    removed: [previous],
  });
});
