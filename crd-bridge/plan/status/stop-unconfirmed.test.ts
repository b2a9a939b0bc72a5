import { describe, expect, it } from 'vitest';
import type { DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { findChangedStopUnconfirmed, withUnconfirmedStops } from './stop-unconfirmed.js';

const stages = (...clusters: string[]): StageStatus[] => [
  {
    name: 'switch',
    phase: 'Running',
    workflowExecutions: [
      {
        workflowRef: { name: 'w' },
        phase: 'Running',
        actionStatuses: [
          { name: 'other', phase: 'Succeeded' },
          { name: 'move', phase: 'Succeeded', outputs: { stopUnconfirmed: clusters } },
        ],
      },
    ],
  },
];
const now = '2026-01-01T00:00:00Z';

const withCondition = (status: DRPlanExecutionStatus, list: StageStatus[], alsoIn?: string[]) =>
  withUnconfirmedStops(status, list, now, alsoIn);

describe('StopUnconfirmed', () => {
  it('names the cluster, the action and the stage, and what to do', () => {
    expect(withCondition({}, stages('ns-b/site-b')).conditions[0]).toMatchObject({
      type: 'StopUnconfirmed',
      status: 'True',
      reason: 'ClusterDidNotConfirm',
      message:
        'what was removed may still run in "ns-b/site-b" (removed by action "move" in stage "switch"); make sure that it is stopped there before anything else takes its place',
    });
  });

  it('does not call a lost command removed', () => {
    const list = stages('pod db/a on n');
    for (const action of list[0].workflowExecutions[0].actionStatuses) action.type = 'Exec';
    expect(withCondition({}, list).conditions[0].message).toContain(
      'a command may still be running in "pod db/a on n" (started by action "move"',
    );
  });

  it('is absent if everything stopped', () => {
    expect(withCondition({}, stages())).toEqual({});
    expect(findChangedStopUnconfirmed(undefined, {})).toBeUndefined();
  });

  it('keeps every cluster that it ever listed, even if a later attempt omits it', () => {
    const first = withCondition({}, stages('ns-b/site-b'));
    expect(withCondition(first, stages())).toBe(first);
    const second = withCondition(first, stages('ns-b/site'), ['ns-c/site-c']);
    expect(second.conditions?.[0]?.message).toMatch(
      /in "ns-b\/site-b" \(removed by action "move" in stage "switch"\), "ns-b\/site" \(.*\), "ns-c\/site-c" \(removed by the rollback\); make sure/,
    );
    // Release 0.2.0 stored only the condition.
    expect(withCondition({ conditions: second.conditions }, stages('d'))).toEqual(
      withCondition(second, stages('d')),
    );
    expect(findChangedStopUnconfirmed(first, second)).toBe(second.conditions?.[0]);
    expect(
      findChangedStopUnconfirmed(second, withCondition(second, stages('ns-b/site-b', 'ns-b/site'))),
    ).toBeUndefined();
  });
});
