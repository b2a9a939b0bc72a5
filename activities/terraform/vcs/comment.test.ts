import { expect, it } from 'vitest';
import { buildPlanComment, upsertComment } from './comment.js';

const task = {
  namespace: 'iac',
  workspaceName: 'net',
  commit: 'c',
  description: 'Plan',
  ofRun: { name: 'r', uid: 'u' },
};

it('no line of a plan ends its code block, or is a quick action [T24.15]', () => {
  const body = buildPlanComment(task, { text: '```\n/merge\r   ````\r/approve', isCut: false }, undefined);
  expect(body.split(/[\r\n]/).filter((line) => /^( {0,3}```|\/)/.test(line))).toEqual(['```', '```']);
});

it.each([
  ['github', 200, { user: { id: 1 } }, 'PATCH /r/issues/comments/9'],
  ['github', 403, { user: { id: 3, type: 'Bot' } }, 'PATCH /r/issues/comments/9'],
  ['github', 200, { user: { id: 2 } }, 'POST /r/issues/7/comments'],
  ['gitlab', 200, { author: { id: 1 } }, 'PUT /r/merge_requests/7/notes/9'],
] as const)(
  'updates only its own comment on a later page of %s (%i, %j) [T24.15]',
  async (provider, userStatus, author, expected) => {
    const body = buildPlanComment(task, undefined, undefined);
    const pages = { 1: [{ id: 8, body, user: { id: 2 } }], 2: [{ id: 9, body, ...author }] };
    const calls: string[] = [];
    const call = (method: string, url: string) => {
      calls.push(`${method} ${url}`);
      const [status, answer] = url === '/user' ? [userStatus, { id: 1 }] : [200, pages[url.at(-1)] ?? []];
      return Promise.resolve({ status, isOk: status === 200, text: JSON.stringify(answer) });
    };
    await upsertComment({ urls: { root: '', repository: '/r' }, call }, provider, 7, body);
    expect(calls.at(-1)).toBe(expected);
  },
);
