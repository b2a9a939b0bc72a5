import { describe, expect, it } from 'vitest';
import type { ObjectMeta } from '../core/schema.js';
import { at } from '../plan/testing/sample-runs.js';
import { conditionSince, SAMPLE_FLOW_KINDS, sampleFlow } from '../testing/sample-objects.js';
import { operationIds, operationOf, permissionsOf, writtenBy } from '../testing/view-checks.js';
import { buildView } from '../view-models.js';
import type { FlowStatus } from './status.js';

const GROUP = 'oceanbase.oceanbase.com';
const context = sampleFlow().status?.operationContext;

function viewOf(status: FlowStatus = {}, metadata: Partial<ObjectMeta> = {}) {
  const object = sampleFlow();
  return buildView(
    { ...object, metadata: { ...object.metadata, ...metadata }, status: { ...object.status, ...status } },
    { flowKinds: SAMPLE_FLOW_KINDS },
  );
}
const idle = {
  status: 'running',
  operationContext: undefined,
  conditions: [
    conditionSince(0, 'Ready', 'True', 'Running'),
    conditionSince(0, 'Progressing', 'False', 'Running'),
  ],
};

describe('the steps of a flow', () => {
  it('are its tasks, with the items of the current one [O10.7] [F5.6]', () => {
    const items = [{ name: 'zone1', task: 'stop zone', taskStatus: 'running' }];
    const { steps } = viewOf({
      operationContext: { ...context, taskStartTimes: [at(0), '', at(96)], items },
    });
    expect(steps.slice(0, 5).map(({ id, phase, start, end }) => [id, phase, start, end])).toEqual([
      ['0', 'Done', at(0), at(96)],
      ['1', 'Done', undefined, undefined],
      ['2', 'Failed', at(96), undefined],
      ['2/zone1', 'Running', undefined, undefined],
      ['3', 'Pending', undefined, undefined],
    ]);
  });

  it('show a hold even if the CRD prunes the conditions and times [O10.7] [F5.2]', () => {
    const pruned = { ...context, since: undefined, taskStartTimes: undefined, message: undefined };
    const view = viewOf({ operationContext: pruned, conditions: undefined });
    expect(view.waits).toMatchObject([{ kind: 'AwaitingRescue', step: '2' }]);
    expect(view.steps.flatMap(({ start }) => start ?? [])).toEqual([]);
  });
});

describe('the rescues of a flow', () => {
  it('depend on its state [O10.7] [F6.4]', () => {
    const running = { conditions: [conditionSince(0, 'Progressing', 'True', 'Upgrade')] };
    const looping = { ...idle, conditions: [conditionSince(0, 'Progressing', 'False', 'SelectLoop')] };
    const finished = { ...idle, conditions: [conditionSince(0, 'Finished', 'True', 'Successful')] };
    expect(
      [
        viewOf(),
        viewOf(running),
        viewOf(looping),
        viewOf(idle, { annotations: { [`${GROUP}/ignore-deletion`]: 'true' } }),
        viewOf(finished),
        viewOf({}, { deletionTimestamp: at(5) }),
      ].map((view) => operationIds(view).join(' ')),
    ).toEqual([
      'retry skip reset protect',
      'retry skip reset cancel protect',
      'retry reset protect',
      'reset',
      'protect',
      'retry skip abandon',
    ]);
  });

  it('are objects of the rescue kind, and need the permissions on the target too [O10.7] [F6.8]', () => {
    const target = { targetKind: 'OBCluster', targetResName: 'ledger' };
    expect(writtenBy(viewOf(), 'reset', { targetStatus: 'running' })).toEqual({
      type: 'reset',
      ...target,
      targetStatus: 'running',
    });
    const deleting = viewOf({}, { deletionTimestamp: at(5) });
    expect(operationOf(deleting, 'abandon').write).toEqual({
      kind: 'object',
      namePrefix: 'abandon-',
      object: {
        apiVersion: `${GROUP}/v1alpha1`,
        kind: 'OBResourceRescue',
        spec: { type: 'delete', ...target },
      },
    });
    expect(permissionsOf(deleting, 'abandon')).toEqual([
      'create obresourcerescues',
      'update obclusters/ledger',
      'delete obclusters/ledger',
    ]);
  });

  it('are not offered without a rescue kind [O10.7]', () => {
    expect(buildView(sampleFlow(), { flowKinds: SAMPLE_FLOW_KINDS.slice(0, 1) }).operations).toEqual([]);
  });

  it('show their result [O10.7]', () => {
    const rescue = {
      ...sampleFlow(),
      kind: 'OBResourceRescue',
      spec: writtenBy(viewOf(), 'skip'),
      status: { status: 'Failed', message: 'NotSkippable: no' },
    };
    expect(buildView(rescue, { flowGroups: [GROUP] })).toMatchObject({
      tone: 'failure',
      problems: [{ message: 'NotSkippable: no' }],
      links: [{ kind: 'OBCluster', name: 'ledger' }],
    });
  });
});

it('a flow distinguishes an idle object from one that backs off or is paused [O10.7]', () => {
  const backingOff = [
    conditionSince(0, 'Ready', 'False', 'Upgrade'),
    conditionSince(0, 'Progressing', 'False', 'BackingOff'),
  ];
  expect(viewOf(idle)).toMatchObject({ phase: 'running', tone: 'success', problems: [], steps: [] });
  expect(viewOf({ conditions: backingOff })).toMatchObject({
    tone: 'warning',
    problems: [{ reason: 'BackingOff', step: '2' }],
  });
  expect(viewOf(idle, { annotations: { [`${GROUP}/pause-reconciling`]: 'true' } }).waits).toMatchObject([
    { kind: 'Pause' },
  ]);
});
