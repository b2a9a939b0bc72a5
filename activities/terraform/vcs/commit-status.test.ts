import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { untraced } from '../../../api/core/trace-context.js';
import { parseGitUrl } from '../../../api/terraform/source/git-url.js';
import type { CommitStatusTask } from '../../../workflows/terraform/contract/vcs.js';
import { createEgressPolicy } from '../../core/egress.js';
import { sendCommitStatus } from './commit-status.js';
import { buildApiUrls } from './host-api.js';

const TOKEN = 'canary-of-the-token';

it.each([
  ['github', 'git@github.com:team/a.git', undefined, 'https://api.github.com/repos/team/a'],
  ['github', 'https://git.example.test/team/a', undefined, 'https://git.example.test/api/v3/repos/team/a'],
  [
    'gitea',
    'https://example.test:3000/git/team/a.git',
    undefined,
    'https://example.test:3000/git/api/v1/repos/team/a',
  ],
  [
    'gitlab',
    'ssh://git@example.test:2222/org/team/a.git',
    undefined,
    'https://example.test/api/v4/projects/org%2Fteam%2Fa',
  ],
  [
    'gitlab',
    'https://example.test/lab/team/a',
    'https://example.test/lab/api/v4/',
    'https://example.test/lab/api/v4/projects/team%2Fa',
  ],
] as const)('derives the %s API of %s [T24.7]', (provider, url, apiUrl, expected) => {
  expect(buildApiUrls({ provider, apiUrl }, parseGitUrl(url)!).repository).toBe(expected);
});

/** Sends a status to a local server that gives this response. */
async function send(task: Partial<CommitStatusTask>, status = 201, body = '{}') {
  let received: object | undefined;
  const server = createServer((request, response) => {
    void text(request).then((sent) => {
      received = {
        method: request.method,
        url: request.url,
        ...request.headers,
        body: sent === '' ? undefined : (JSON.parse(sent) as unknown),
      };
      response.writeHead(status).end(body);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const origin = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const result = await sendCommitStatus(
    {
      ...{
        kind: 'status',
        id: '',
        namespace: 'iac',
        workspaceName: 'net',
        commit: 'c',
        description: 'a "text"',
      },
      ...{
        repositoryUrl: `https://${origin}/team/a.git`,
        apiUrl: `http://${origin}`,
        token: { name: 's', key: 'k' },
      },
      ...task,
    },
    {
      reader: { secretKey: () => Promise.resolve(TOKEN) },
      egress: createEgressPolicy({ allowLoopback: true }),
      traceRequest: untraced,
      signal: new AbortController().signal,
    },
  );
  return { result, received };
}

it.each([
  ['github', 'failure', 'failure', '/repos/team/a/statuses/c'],
  ['github', 'cancelled', 'error', '/repos/team/a/statuses/c'],
  ['gitlab', 'failure', 'failed', '/projects/team%2Fa/statuses/c'],
  ['gitlab', 'cancelled', 'canceled', '/projects/team%2Fa/statuses/c'],
] as const)('sends to %s the state %s as %s [T24.7]', async (provider, state, name, url) => {
  expect(await send({ provider, state })).toMatchObject({
    result: { kind: 'sent' },
    received: {
      ...{ method: 'POST', url, authorization: `Bearer ${TOKEN}`, 'user-agent': 'drover' },
      body: { state: name, context: 'drover/iac/net', description: 'a "text"' },
    },
  });
});

it('retries outages and rate limits, and reports a rejection without the token [T24.7]', async () => {
  const task = { provider: 'github', state: 'pending' } as const;
  await expect(send(task, 502)).rejects.toThrow('HTTP 502');
  await expect(send(task, 403, 'API rate limit exceeded')).rejects.toThrow('HTTP 403');
  expect((await send(task, 401, `bad token ${TOKEN}`)).result).toMatchObject({
    reason: 'StatusRejected',
    message: expect.stringMatching(/HTTP 401 \("bad token \[redacted\]"\).*statusTokenSecretRef/),
  });
});

it.each([
  [false, 'pending'],
  [true, 'running'],
])(
  "uses GitLab's one transition only for a wait, and does not count a rejection as sent [T24.7]",
  async (needsUser, state) => {
    const task = { provider: 'gitlab', state: 'pending', ref: 'main', needsUser } as const;
    expect(await send(task, 400, 'Cannot transition status via :enqueue from :pending')).toMatchObject({
      result: { reason: 'StatusKept' },
      received: { body: { state, ref: 'main' } },
    });
  },
);

const pipeline = { id: 41, sha: 'c', ref: 'refs/merge-requests/7/head', project_id: 1 };
it.each([
  ['its own', pipeline, { ref: pipeline.ref, pipeline_id: 41 }],
  ['of merged results', { ...pipeline, sha: 'merge' }, { ref: 'topic' }],
  ['in a fork', { ...pipeline, project_id: 2 }, { ref: 'topic' }],
  ['missing', null, { ref: 'topic' }],
])("joins GitLab's head pipeline only if that is of the commit: %s [T24.7]", async (_, head, located) => {
  const task = { provider: 'gitlab', state: 'success', ref: 'topic', mergeRequest: 7 } as const;
  const { received } = await send(task, 200, JSON.stringify({ project_id: 1, head_pipeline: head }));
  const status = { state: 'success', context: 'drover/iac/net', description: 'a "text"' };
  expect(received).toHaveProperty('body', { ...status, ...located });
});
