/** The statuses of pull requests, with GitHub's payloads (T24.7, T24.12 to T24.14). */
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  CONSOLE_URL,
  createGitProject,
  openGitSite,
  type GitProject,
  type GitSite,
} from './support/git-projects.js';

let site: GitSite;
beforeAll(async () => {
  site = await openGitSite('tf-pulls');
}, 600_000);
afterAll(() => site.close());

const thing = (name: string) => ({ [`i/${name}.tf`]: `resource "terraform_data" "${name}" {}` });
const createProject = (spec = {}) =>
  createGitProject(site, thing('a'), { workdir: 'i', vcs: { requiredCheck: true }, ...spec });

async function propose(project: GitProject, files: Record<string, string>) {
  await project.git('checkout', '--quiet', '-B', 'topic', project.first);
  const sha = await project.commit(files);
  const sides = { head: { ref: 'topic', sha, repo: { id: 1 } }, base: { ref: 'main', repo: { id: 1 } } };
  const send = (action: string) =>
    project.deliver('pull_request', {
      action,
      pull_request: { number: 7, state: action === 'closed' ? 'closed' : 'open', ...sides },
    });
  await send('opened');
  return { sha, send };
}

it('untouched paths and merge queues get a status [T24.14]', async () => {
  const project = await createProject();
  const { sha } = await propose(project, { 'README.md': 'text' });
  expect(await project.statusOf(sha, 'No files')).toMatchObject({ state: 'success' });
  const merged = await project.commit(thing('b'));
  const group = {
    head_sha: merged,
    head_ref: `refs/heads/gh-readonly-queue/main/pr-7-${project.first}`,
    base_ref: 'refs/heads/main',
  };
  await project.deliver('merge_group', { action: 'checks_requested', merge_group: group });
  expect((await project.statusOf(merged, 'Plan: 2 to create')).target_url).toMatch(
    new RegExp(`^${CONSOLE_URL}/.*/${await project.runOf(merged)}$`),
  );
  expect(await project.listRuns()).toHaveLength(1);
});

it('a queued plan says why it waits, ends with its pull request, and returns with it [T24.12] [T24.13]', async () => {
  const project = await createProject({ locked: true });
  await project.commit({ 'README.md': 'the base moves on' });
  const { sha, send } = await propose(project, thing('b'));
  await project.statusOf(sha, 'Waiting: Locked');
  await send('closed');
  await project.statusOf(sha, 'Cancelled: PullRequestClosed');
  await project.lock(false);
  await send('reopened');
  expect(await project.statusOf(sha, 'Behind its base. Plan')).toMatchObject({ state: 'success' });
});

it('tf rerun replaces a failed status, and a plan with targets does not [T24.7]', async () => {
  const project = await createProject();
  const { sha } = await propose(project, { 'i/b.tf': 'variable "x" {}' });
  await project.statusOf(sha, 'Failed');
  const failed = await project.runOf(sha);
  await site.tf.change('Workspace', project.name, { variables: [{ key: 'x', value: 'y' }] });
  const partial = await project.apply({
    type: 'plan_only',
    vcs: { commit: sha },
    targets: ['terraform_data.a'],
  });
  expect([partial.phase, partial.commitStatus]).toEqual(['success', undefined]);
  expect((await site.cli('rerun', failed, '--name', 'again', '--yes')).code).toBe(0);
  expect(await project.statusOf(sha, 'destroy (run again)')).toMatchObject({ state: 'success' });
});
