import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { mirrorState, type StateMirrorOptions, type StateMirror } from './state-mirror.js';

let folder: string;
let file: string;
let erroredFile: string;
let stored: string[];
let problems: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-mirror-'));
  file = join(folder, 'terraform.tfstate');
  erroredFile = join(folder, 'errored.tfstate');
  stored = [];
  problems = [];
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const state = (serial: number, more: object = {}): string =>
  JSON.stringify({
    version: 4,
    terraform_version: '1.11.4',
    serial,
    lineage: 'l',
    outputs: {},
    resources: [],
    ...more,
  });
const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');
const factsOf = (text: string) => {
  const { serial, lineage } = JSON.parse(text) as { serial: number; lineage: string };
  return { digest: digestOf(text), facts: { serial, lineage, engineVersion: '1.11.4', bytes: text.length } };
};

function follow(over: Partial<StateMirrorOptions> = {}): StateMirror {
  return mirrorState({
    file,
    erroredFile,
    kept: join(folder, 'kept'),
    before: undefined,
    pollMs: 5,
    store: async (path, digest) => {
      const text = await readFile(path, 'utf8');
      expect(digestOf(text)).toBe(digest);
      stored.push(text);
    },
    onProblem: (problem) => problems.push(problem),
    ...over,
  });
}

it('stores each complete state once and returns the last one [T8.4]', async () => {
  const mirror = follow();
  await writeFile(file, state(1));
  await expect.poll(() => stored.length === 1, { interval: 5, timeout: 30_000 }).toBe(true);
  await writeFile(file, state(2));
  await expect.poll(() => stored.length === 2, { interval: 5, timeout: 30_000 }).toBe(true);
  await sleep(50);
  expect(stored).toEqual([state(1), state(2)]);
  expect(await mirror.finish()).toEqual({ state: { kind: 'whole', ...factsOf(state(2)) }, path: file });
});

it('finds a state that was written after the last poll', async () => {
  const mirror = follow({ pollMs: 60_000 });
  await sleep(20);
  await writeFile(file, state(3));
  const end = mirror.finish();
  // finish() must not wait for the rest of the poll interval.
  await expect(Promise.race([end, sleep(5000, 'late')])).resolves.toMatchObject({ state: { kind: 'whole' } });
});

describe('torn reads are retried and never stored [T8.4]', () => {
  it.each([
    ['empty', ''],
    ['truncated', state(2).slice(0, -1)],
    ['with a different lineage', state(2, { lineage: 'other' })],
    ['with a lower serial', state(0)],
    ['with trailing data', `${state(2)}]}`],
  ])('%s', async (_, torn) => {
    const mirror = follow();
    await writeFile(file, state(1));
    await expect.poll(() => stored.length === 1, { interval: 5, timeout: 30_000 }).toBe(true);
    await writeFile(file, torn);
    await sleep(50);
    expect(stored).toEqual([state(1)]);
    const { state: found, path } = await mirror.finish();
    expect(found).toMatchObject({ kind: 'torn', last: factsOf(state(1)) });
    expect(await readFile(path, 'utf8')).toBe(state(1));
  });

  it('stores a torn state once it is complete, even if the file appears unchanged', async () => {
    const mirror = follow();
    await writeFile(file, state(1));
    await expect.poll(() => stored.length === 1, { interval: 5, timeout: 30_000 }).toBe(true);
    await truncate(file, 0);
    await sleep(30);
    await writeFile(file, state(2));
    await expect.poll(() => stored.length === 2, { interval: 5, timeout: 30_000 }).toBe(true);
    await mirror.finish();
    expect(stored).toEqual([state(1), state(2)]);
  });

  it('never stores a partial state from a file that is repeatedly rewritten in place', async () => {
    const mirror = follow({ pollMs: 0 });
    for (let serial = 1; serial <= 150; serial += 1) {
      const text = state(serial, { resources: [{ pad: 'x'.repeat((serial * 7919) % 5000) }] });
      await writeFile(file, text.slice(0, 40));
      await writeFile(file, text);
    }
    const { state: found } = await mirror.finish();
    expect(found).toMatchObject({ kind: 'whole', facts: { serial: 150 } });
    const serials = stored.map((text) => (JSON.parse(text) as { serial: number }).serial);
    expect(serials.length).toBeGreaterThan(0);
    expect(serials).toEqual([...new Set(serials)].sort((a, b) => a - b));
  });
});

it('uses errored.tfstate unless the state file has a higher serial [T8.6]', async () => {
  await writeFile(file, state(1));
  await writeFile(erroredFile, state(4));
  expect(await follow().finish()).toEqual({
    state: { kind: 'whole', ...factsOf(state(4)) },
    path: erroredFile,
  });
  await writeFile(erroredFile, state(1, { resources: [{}] }));
  expect(await follow().finish()).toMatchObject({ path: erroredFile });
  await writeFile(file, state(2));
  expect(await follow().finish()).toMatchObject({ path: file });
  await writeFile(file, '');
  expect(await follow().finish()).toMatchObject({ path: erroredFile, state: { kind: 'whole' } });
});

it('never replaces a saved fallback file with an older state when a recovery is repeated [T8.6]', async () => {
  await writeFile(file, state(1));
  await writeFile(join(folder, 'kept'), state(1));
  const before = factsOf(state(1, { resources: [{}] }));
  const end = await follow({ before, inherited: { kind: 'whole', ...factsOf(state(1)) } }).finish();
  expect(end.state).toEqual({
    kind: 'torn',
    problem: 'the server already has another state with its serial',
  });
  expect(stored).toEqual([]);
});

it('reports no state if there never was one, and a torn state if the file disappeared', async () => {
  expect(await follow().finish()).toMatchObject({ state: { kind: 'none' } });
  const gone = await follow({ before: factsOf(state(1)) }).finish();
  expect(gone.state).toEqual({ kind: 'torn', problem: 'the file is missing' });
});

it('does not store an unchanged state again', async () => {
  await writeFile(file, state(1));
  const mirror = follow({ before: factsOf(state(1)) });
  await sleep(50);
  expect(await mirror.finish()).toMatchObject({ state: { kind: 'whole', digest: digestOf(state(1)) } });
  expect(stored).toEqual([]);
});

it('retries a failed upload with the latest state', async () => {
  let isDown = true;
  const mirror = follow({
    store: async (path) => {
      if (isDown) throw new Error('connection refused');
      stored.push(await readFile(path, 'utf8'));
    },
  });
  await writeFile(file, state(1));
  await expect.poll(() => problems.length === 1, { interval: 5, timeout: 30_000 }).toBe(true);
  await writeFile(file, state(2));
  await sleep(30);
  isDown = false;
  await expect.poll(() => stored.length === 1, { interval: 5, timeout: 30_000 }).toBe(true);
  await mirror.finish();
  expect(stored).toEqual([state(2)]);
  expect(problems).toEqual(['connection refused']);
});
