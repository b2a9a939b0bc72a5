import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { listSuperseded } from './family.js';

const link = (name: string, uid = name) => ({ name, uid });

it.each([
  ['at its own site', 'old'],
  ['after a restore', 'uid-before-the-restore'],
])('a preemption replaces the nested run of an earlier run %s [O2.7]', (_, annotatedUid) => {
  const nesting = { parent: link('old', annotatedUid), at: '0/0/0', plans: ['outer'] };
  const metadata = {
    ...link('nested'),
    annotations: { [ANNOTATIONS.nestedIn]: JSON.stringify(nesting) },
    ownerReferences: [{ kind: 'DRPlanExecution', ...link('old') }],
  };
  const preempting = { metadata: link('new'), spec: { planRef: 'outer', preempt: true } };
  const histories = { outer: [link('new'), link('old')], inner: [link('nested'), link('unrelated')] };
  const caches = {
    graph: createRunGraph([preempting, { metadata, spec: { planRef: 'inner' } }]),
    plans: { get: (_namespace: string, name: string) => ({ status: { executionHistory: histories[name] } }) },
  };
  expect(listSuperseded(caches, preempting, 'inner')).toEqual(['nested']);
});
