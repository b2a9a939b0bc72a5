import { expect, it } from 'vitest';
import type { Action } from '../types.js';
import { planKeptBodies } from './kept-bodies.js';

const request = (name: string, body = ''): Action => ({
  name,
  type: 'HTTP',
  http: { url: 'https://a.example/', method: 'POST', body },
});
const bodyOf = (name: string): string => `{{ .outputs.${name}.httpResponse.body }}`;
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));
const keptIn = (...workflows: Action[][]) => Object.fromEntries(planKeptBodies([workflows])[0]?.[0] ?? []);

it('keeps only the bodies that are read, and stores those that an undo reads [S3.61]', () => {
  expect(
    keptIn([
      ...['code', 'forward', 'undone', 'hooked'].map((name) => request(name)),
      request('a', `{{ .outputs.code.httpResponse.statusCode }} ${bodyOf('forward')}`),
      { ...request('b'), rollback: request('r', bodyOf('undone')) },
      { ...request('c', bodyOf('hooked')), hookType: 'post-rollback' },
    ]),
  ).toEqual({
    forward: { bytes: 16_384 },
    undone: { bytes: 16_384, stored: true },
    hooked: { bytes: 16_384, stored: true },
  });
});

it('lowers the limit when the bodies would not fit a task, a stage or the status [S3.61]', () => {
  const all = { ...request('all'), when: 'outputs.exists(n, outputs[n].httpResponse.body == "")' };
  expect(keptIn([...times(95, (n) => request(`a${n}`)), all]).a0).toEqual({ bytes: 8192 });
  const pair = [request('a'), request('b', bodyOf('a'))];
  expect(keptIn(...times(192, () => pair)).a).toEqual({ bytes: 16_384 });
  expect(keptIn(...times(384, () => pair)).a).toEqual({ bytes: 8192 });
  const undone = [{ ...request('a'), rollback: request('r', bodyOf('a')) } as Action];
  expect(keptIn(...times(64, () => undone)).a).toEqual({ bytes: 8192, stored: true });
});
