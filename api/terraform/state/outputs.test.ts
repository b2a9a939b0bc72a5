import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readSharedTexts } from './outputs.js';

it.each([
  ['long-password', 'long-password', ['long-password']],
  [{ password: 'long-password' }, 'long-password', ['long-password']],
  [{ region: 'eu-west-1', tags: [{ key: 'Name' }] }, 'eu-west-1', []],
  ['{"url":"long-password"}', '', ['{"url":"long-password"}', 'long-password']],
  [{}, 'Bearer token-of-the-owner', ['token-of-the-owner']],
  [{}, 'token-of…', []],
])('a reader of the sensitive %j and the plain %j hides %j [T5.5]', async (hidden, plain, expected) => {
  const outputs = { a: { value: hidden, sensitive: true }, b: { value: plain } };
  const state = Readable.from([Buffer.from(JSON.stringify({ outputs }))]);
  expect((await readSharedTexts(state, ['token-of-the-owner'])).sensitive).toEqual(expected);
});
