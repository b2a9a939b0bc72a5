import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../core/group.js';
import { askLive, createRunGraph } from './graph.js';
import { parentLinkOf } from './links.js';
import {
  findNewestNested,
  findRoot,
  findSiblings,
  followChain,
  listFamily,
  listNestingLevels,
} from './relations.js';

const link = (name: string) => ({ name, uid: `uid-${name}` });
const names = (runs: { metadata: { name: string } }[]) => runs.map(({ metadata }) => metadata.name);

function run(
  name: string,
  { parent = '', at = '0/0/0', next = '', after = [], metadata = {}, spec = {}, status = {} } = {},
) {
  const nesting = parent && {
    annotations: { [ANNOTATIONS.nestedIn]: JSON.stringify({ parent: link(parent), at, plans: ['outer'] }) },
    ownerReferences: [{ kind: 'DRPlanExecution', ...link(parent) }],
  };
  return {
    metadata: { ...link(name), namespace: 'n', ...nesting, ...metadata },
    spec: { planRef: 'p', operationType: 'Execute', continueExecutionRef: after.at(-1), ...spec },
    status: {
      phase: 'Failed',
      startTime: '2026-01-01T00:00:00Z',
      ...(next && { continuedBy: link(next) }),
      ...(after.length > 0 && { continues: { parts: after.map(link) } }),
      ...status,
    },
  };
}
const reused = (name: string, more = {}) => run(name, { ...more, metadata: { uid: 'another' } });
const CHAIN = [
  run('a', { next: 'b' }),
  run('b', { after: ['a'], next: 'c' }),
  run('c', { after: ['a', 'b'] }),
];

describe.each(['a graph', 'live reads'])('from %s', (source) => {
  async function ask(runs: ReturnType<typeof run>[], question: (finder: unknown) => unknown) {
    const graph = createRunGraph(runs);
    if (source === 'a graph') return question(graph);
    const reads: string[] = [];
    const answer = await askLive(
      (name) => (reads.push(name), Promise.resolve(graph.find('n', { name }))),
      question,
    );
    expect(reads).toEqual([...new Set(reads)]);
    return answer;
  }

  it.each([
    ['all its parts', CHAIN, 'c', true],
    ['a deleted middle', [CHAIN[0], CHAIN[2]], 'a', false],
    ['a reused name', [CHAIN[0], CHAIN[1], reused('c')], 'b', false],
    ['a cycle', [CHAIN[0], run('b', { next: 'a' })], 'b', false],
  ])('follows a chain with %s', async (_, runs, name, isWhole) => {
    expect(await ask(runs, (finder) => followChain(finder, runs[0]))).toMatchObject({
      last: { metadata: { name } },
      isWhole,
    });
  });

  const inner = run('inner', { parent: 'middle' });
  it.each([
    ['two levels', [run('middle', { parent: 'top' }), run('top')], ['middle', 'top'], 'top'],
    ['a deleted middle', [run('top')], ['middle'], 'inner'],
    ['a reused name', [reused('middle', { parent: 'top' }), run('top')], ['middle'], 'inner'],
    ['a cycle', [run('middle', { parent: 'inner' })], ['middle'], 'middle'],
  ])('follows a nesting with %s', async (_, others, levels, root) => {
    const found = await ask([inner, ...others], (finder) => [
      listNestingLevels(finder, inner).map((level) => level.link.name),
      findRoot(finder, inner).metadata.name,
    ]);
    expect(found).toEqual([levels, root]);
  });
});

it.each([
  [
    'the new UID of a restored parent',
    { ownerReferences: [{ kind: 'DRPlanExecution', name: 'top', uid: 'new' }] },
    'Failed',
    'new',
  ],
  ['the annotation of an orphan', { ownerReferences: [] }, 'Running', 'uid-top'],
  [
    'the annotation, if the owner was replaced',
    { ownerReferences: [{ kind: 'DRPlanExecution', ...link('x') }] },
    'Running',
    'uid-top',
  ],
  ['the owner of a copy that has lost its annotation', { annotations: {} }, 'Failed', 'uid-top'],
  ['no owner that a user gave to a new execution', { annotations: {} }, undefined, undefined],
])('takes as the parent %s', (_, metadata, phase, uid) => {
  expect(parentLinkOf(run('inner', { parent: 'top', metadata, status: { phase } }))?.uid).toBe(uid);
});

it('lists a family below a deleted run, across a deleted part, and once in a cycle', () => {
  const cycle = [run('x', { parent: 'y' }), run('y', { parent: 'x' })];
  const graph = createRunGraph([run('a', { parent: 'gone' }), CHAIN[2], run('d', { parent: 'c' }), ...cycle]);
  expect(names(listFamily(graph, 'n', [link('gone')]))).toEqual(['a']);
  expect(names(listFamily(graph, 'n', [link('gone')], 'chain'))).toEqual(['a', 'c', 'd']);
  expect(names(listFamily(graph, 'n', [link('x')]))).toEqual(['x', 'y']);
  expect(listFamily(graph, 'n', [{ name: 'c', uid: 'earlier' }])).toEqual([]);
  expect(listFamily(graph, 'other', [link('c')])).toEqual([]);
});

it("takes neither a revert nor a refused execution for an action's newest run", () => {
  const on = (day: number) => ({ startTime: `2026-01-0${day}T00:00:00Z` });
  const graph = createRunGraph([
    run('first', { parent: 'a', status: on(1) }),
    run('retry', { parent: 'b', status: on(2) }),
    run('undo', { parent: 'b', status: on(3), spec: { operationType: 'Revert' } }),
    run('refused', { parent: 'c', status: { startTime: undefined } }),
    run('other', { parent: 'c', status: on(4), at: '0/0/1' }),
  ]);
  expect(findNewestNested(graph, CHAIN[2], '0/0/0').metadata.name).toBe('retry');
});

it('finds the runs of other items in all parts of a chain, but no other round of the same item [S9.6]', () => {
  const own = run('own', { parent: 'a' });
  const others = [
    run('round', { parent: 'b' }),
    run('item', { parent: 'b', at: '0/1/0' }),
    run('by-user', { after: ['item'] }),
  ];
  expect(findSiblings(createRunGraph([...CHAIN, own, ...others]), own)).toEqual({
    uids: new Set(['uid-item', 'uid-by-user']),
    isContinued: true,
  });
});

it('links copies from different sites by name', () => {
  expect(followChain(createRunGraph([reused('b')], 'name'), CHAIN[0]).isWhole).toBe(true);
});

it('lists a run as open until it ends, and as unreverted until its revert', () => {
  const graph = createRunGraph();
  const countAfter = (status: object) => {
    graph.set({ ...run('a'), spec: { planRef: 'p', operationType: 'Execute' }, status });
    return [graph.openOfPlan('n', 'p').length, graph.unrevertedOfPlan('n', 'p').length];
  };
  expect(countAfter({ phase: 'Running' })).toEqual([1, 1]);
  expect(countAfter({ phase: 'Succeeded' })).toEqual([0, 1]);
  expect(countAfter({ phase: 'Succeeded', revertedBy: link('back') })).toEqual([0, 0]);
});

it('tracks additions, updates and deletions', () => {
  const part = run('part', { parent: 'top', after: ['a'] });
  const graph = createRunGraph([part, { metadata: { name: 'without-spec', namespace: 'n' } }]);
  const count = () =>
    [
      graph.ofPlan('n', 'p'),
      graph.withinPlan('n', 'outer'),
      graph.nestedIn('n', link('top')),
      graph.laterPartsOf('n', link('a')),
      graph.followersOf('n', 'a'),
    ].map(({ length }) => length);
  expect(count()).toEqual([1, 1, 1, 1, 1]);
  graph.set(run('part'));
  expect(count()).toEqual([1, 0, 0, 0, 0]);
  graph.delete(part);
  expect([...count(), graph.find('n', link('part'))]).toEqual([0, 0, 0, 0, 0, undefined]);
});
