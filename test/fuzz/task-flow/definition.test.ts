import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createConcurrencySlots } from '../../../activities/task-flow/concurrency-slots.js';
import { each, flow, task, defineThing, wait } from './thing.js';

const done = wait('done', { until: () => true });
const named = wait<{ names: string[] }>('named', { until: (c) => c.plan.names.length > 0 });

test('[F1.1] the compiler rejects a plan that lacks a field that a task reads, and an effect in a wait', () => {
  // @ts-expect-error there is no plan
  flow('a', { on: 'new', tasks: [named] });
  // @ts-expect-error the plan has no names
  flow('b', { on: 'new', plan: (c) => ({ name: c.name }), tasks: [named] });
  // @ts-expect-error a wait cannot create anything
  wait('c', { until: (c) => c.ensure !== undefined });
  expect(
    flow('d', { on: 'new', plan: (c) => ({ names: [c.name] }), tasks: [named, done] }).tasks,
  ).toHaveLength(2);
});

test('[F1.1] [F1.2] one error lists all problems of a definition', () => {
  const flows = [
    // @ts-expect-error a string is not a task
    flow('one', { on: 'new', tasks: ['unknown'] }),
    // @ts-expect-error there is no such status
    flow('two', { on: 'new', to: 'nowhere', tasks: [done] }),
    flow('three!', {
      on: 'running',
      to: 'resting',
      tasks: [
        each('all', {
          items: () => [],
          parallel: 33,
          tasks: [task('done', { timeout: '0s', run: () => Promise.resolve() })],
        }),
      ],
    }),
  ];
  const define = () => defineThing({ tasks: [done] }, { flows });
  for (const problem of [
    'tasks[0] is "unknown"',
    'to is "nowhere"',
    'flow "three!": a name must be',
    'task "done" is defined twice',
    'all but the last need "when"',
    '"running" has a flow',
    '"deleting" is a dead end',
    'parallel is 33',
    '"0s" is not a duration',
  ])
    expect(define).toThrow(problem);
});

test('[F3.8] a peer whose concurrency slots are full rejects calls without affecting other peers (ob-operator 37, 325, 326)', async () => {
  const slots = createConcurrencySlots();
  let release = (): void => undefined;
  const gate = new Promise<void>((resolve) => (release = resolve));
  const held = Array.from({ length: 8 }, () => slots.run('dead', () => gate));
  const tryIn = (peer: string) => slots.run(peer, () => Promise.resolve('done'));
  expect([await tryIn('dead'), await tryIn('other')]).toEqual([undefined, 'done']);
  release();
  await Promise.all(held);
  expect(await tryIn('dead')).toBe('done');
});

test('the example operators have at most 150 lines, and the manual quotes them verbatim', () => {
  const examples = ['bundle', 'cache'].map((example) =>
    ['operator.ts', 'main.ts']
      .map((name) => readFileSync(`examples/${example}-operator/${name}`, 'utf8'))
      .join(''),
  );
  const quoted = [...readFileSync('docs/operator-kit/guide.md', 'utf8').matchAll(/```ts\n([^]*?)```/g)].map(
    ([, block = '']) => block,
  );
  for (const code of examples) expect(code.split('\n').length).toBeLessThanOrEqual(150);
  expect(quoted.length).toBeGreaterThan(3);
  for (const block of quoted) expect(examples.join('')).toContain(block);
});

test('the code in the manual adds up to the whole operator that init writes', () => {
  const quoted = [...readFileSync('docs/operator-kit/guide.md', 'utf8').matchAll(/```ts\n([^]*?)```/g)];
  expect(quoted.map(([, block]) => block).join('\n')).toContain(
    readFileSync('examples/bundle-operator/operator.ts', 'utf8'),
  );
});
