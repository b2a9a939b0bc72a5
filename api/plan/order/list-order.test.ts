import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkGraph } from '../../core/graph.js';
import { computeRecoveryMs } from '../forecast/timeline.js';
import { sumFixedWaits } from '../objectives/fixed-waits.js';
import { outlineStages } from '../snapshot/compile.js';
import { takeSnapshot } from '../snapshot/snapshot.js';
import type { Action, DRPlanExecution, DRWorkflow } from '../types.js';
import { validateWorkflow } from '../validate/index.js';
import { listActionSteps } from '../view/runbook.js';
import { resolveListOrder, toOrderedNodes } from './list-order.js';

/** Reads words such as `a`, `b:a,c` and, for `dependsOn: []`, `b:`. */
const parse = (text: string): Action[] =>
  text.split(' ').map((word) => {
    const [name = '', needs] = word.split(':');
    return { name, type: 'Wait', wait: { duration: '1s' }, dependsOn: needs?.split(',').filter(Boolean) };
  });

describe('an action that the graph does not mention [S4.6]', () => {
  it.each([
    ['fence promote verify:promote', [[], ['fence'], ['fence']]],
    ['a b:a c d', [[], [], ['a', 'b'], ['c']]],
    ['fence now: then:now', [[], [], ['fence']]],
    ['x:y fence y', [['fence'], [], ['fence']]],
    ['a b c:a,b', undefined],
    ['a b: c', undefined],
  ])('in %j leads to %j', (text, expected) => {
    expect(resolveListOrder(parse(text))).toEqual(expected);
  });

  it('orders no hook against other actions', () => {
    const hook: Action = { name: 'hook', type: 'Wait', hookType: 'pre-install' };
    expect(resolveListOrder([...parse('a b:a'), hook])).toBeUndefined();
  });

  it('never causes a cycle', () => {
    const node = fc.record({ level: fc.nat(5), needs: fc.option(fc.array(fc.nat(7)), { freq: 2 }) });
    fc.assert(
      fc.property(fc.array(node, { maxLength: 8 }), (nodes) => {
        const actions = nodes.map(({ level, needs }, index) => ({
          name: String(index),
          dependsOn: needs?.filter((other) => (nodes[other]?.level ?? level) < level).map(String),
        }));
        expect(checkGraph(toOrderedNodes(actions, resolveListOrder(actions)))).toEqual([]);
      }),
      { numRuns: 1000 },
    );
  });

  it('has its place in forecasts and the runbook, but not in the snapshot of an earlier release', () => {
    const actions = parse('fence promote verify:promote');
    const spec = { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] };
    const { snapshot } = takeSnapshot({
      plan: { metadata: { name: 'p' }, spec },
      execution: { metadata: {}, spec: { operationType: 'Execute' } } as DRPlanExecution,
      lookup: () => ({ metadata: {}, spec: { actions } }) as DRWorkflow,
    });
    expect(computeRecoveryMs(outlineStages(snapshot), {}, () => 1000)).toBe(3000);
    expect(sumFixedWaits(spec, [[actions]])).toBe(3000);
    expect(listActionSteps(actions)[1]?.facts).toContainEqual({ label: 'After', value: 'fence' });
    delete snapshot.workflows['default/w']?.listOrder;
    expect(computeRecoveryMs(outlineStages(snapshot), {}, () => 1000)).toBe(2000);
  });

  it('lets later actions read its outputs', () => {
    const reader = { ...parse('promote')[0], when: 'outputs.fence.phase == "Succeeded"' };
    const actions = [...parse('fence'), reader, ...parse('verify:promote')];
    expect(validateWorkflow({ metadata: { name: 'w' }, spec: { actions } })).toEqual([]);
  });
});
