import { createHmac } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { parseVcsEvent } from './events.js';
import { isAuthentic } from './signatures.js';

const COMMIT = 'a'.repeat(40);
const URL = 'https://git.example.test/team/a.git';

it('authenticates a delivery in the way of its provider [T24.4]', () => {
  const body = '{"ref":"ü"}';
  const hmac = createHmac('sha256', 'secret').update(body).digest('hex');
  const cases = [
    ['github', { 'x-hub-signature-256': `sha256=${hmac}` }],
    ['gitea', { 'x-gitea-signature': hmac }],
    ['gitlab', { 'x-gitlab-token': 'secret' }],
  ] as const;
  for (const [provider, headers] of cases) {
    expect(isAuthentic(provider, { headers, body }, 'secret')).toBe(true);
    expect(isAuthentic(provider, { headers, body }, 'other')).toBe(false);
    expect(isAuthentic(provider, { headers: {}, body }, 'secret')).toBe(false);
    expect(isAuthentic(provider, { headers, body: `${body} ` }, 'secret')).toBe(provider === 'gitlab');
  }
  expect(isAuthentic('gitlab', { headers: { 'x-gitlab-token': '' }, body }, '')).toBe(false);
});

describe('GitHub [T24.5] [T24.6]', () => {
  const repository = { clone_url: URL, html_url: 'ignored' };
  const push = (more: object) =>
    parseVcsEvent('github', 'push', { ref: 'refs/heads/a/b', after: COMMIT, repository, ...more });
  const pullRequest = (more: object, head: object = {}) =>
    parseVcsEvent('github', 'pull_request', {
      ...{ action: 'synchronize', repository, ...more },
      pull_request: {
        ...{
          number: 7,
          state: 'open',
          html_url: 'javascript:alert(1)',
          base: { ref: 'main', repo: { id: 1 } },
        },
        head: { ref: 'fix\u001b[2J-$(id)', sha: COMMIT, repo: { id: 1 }, ...head },
      },
    });

  it('reads pushes to branches', () => {
    expect(push({})).toEqual({
      kind: 'change',
      repositoryUrls: [URL],
      branch: 'a/b',
      revision: { commit: COMMIT },
    });
    expect(push({ ref: 'refs/tags/main' }).kind).toBe('ignored');
    expect(push({ after: '0'.repeat(40) }).kind).toBe('ignored');
    expect(push({ after: '--all' })).toEqual({ kind: 'invalid', message: 'body.after: must be a commit ID' });
    expect(parseVcsEvent('github', 'ping', {}).kind).toBe('ignored');
  });

  it('reads pull requests with new commits, and keeps their text printable', () => {
    expect(pullRequest({})).toEqual({
      ...{ kind: 'change', repositoryUrls: [URL], branch: 'main' },
      revision: { commit: COMMIT, branch: 'fix-$(id)', pullRequest: { number: 7 } },
    });
    expect(pullRequest({ action: 'edited', changes: { title: {} } }).kind).toBe('ignored');
    expect(pullRequest({ action: 'edited', changes: { base: {} } }).kind).toBe('change');
  });

  it.each([{ repo: { id: 2 } }, { repo: null }, { ref: 'refs/pull/7/head' }])(
    'counts the head %j as a fork',
    (head) => {
      expect(pullRequest({}, head)).toMatchObject({ revision: { pullRequest: { isFork: true } } });
    },
  );
});

describe('GitLab [T24.5] [T24.6]', () => {
  const project = { git_http_url: URL, git_ssh_url: 'git@git.example.test:team/a.git' };
  const mergeRequest = (more: object) =>
    parseVcsEvent('gitlab', 'Merge Request Hook', {
      project,
      object_attributes: {
        ...{
          iid: 7,
          state: 'opened',
          action: 'open',
          url: 'https://git.example.test/7',
          last_commit: { id: COMMIT },
        },
        ...{
          source_branch: 'fix',
          target_branch: 'main',
          source_project_id: 1,
          target_project_id: 1,
          ...more,
        },
      },
    });

  it('reads pushes and merge requests', () => {
    expect(parseVcsEvent('gitlab', 'Push Hook', { ref: 'refs/heads/main', after: COMMIT, project })).toEqual({
      ...{ kind: 'change', repositoryUrls: Object.values(project), branch: 'main' },
      revision: { commit: COMMIT },
    });
    expect(mergeRequest({})).toMatchObject({
      branch: 'main',
      revision: {
        commit: COMMIT,
        branch: 'fix',
        pullRequest: { number: 7, url: 'https://git.example.test/7' },
      },
    });
    expect(mergeRequest({ source_project_id: 2 })).toMatchObject({
      revision: { pullRequest: { isFork: true } },
    });
    expect(mergeRequest({ action: 'update' }).kind).toBe('change');
    expect(mergeRequest({ action: 'update', oldrev: 'b'.repeat(40) }).kind).toBe('change');
    expect(mergeRequest({ action: 'merge', state: 'merged' })).toMatchObject({ isClosed: true });
  });
});
