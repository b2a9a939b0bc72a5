import { expect, it } from 'vitest';
import { z } from 'zod';
import { defineKind, type FlowObject } from '../../api/task-flow/kind.js';
import type { ContextView } from '../../workflows/task-flow/contract.js';
import { applyFlowView } from './status.js';

const kind = defineKind({
  group: 'example.com',
  version: 'v1',
  kind: 'Cache',
  description: 'A cache.',
  spec: z.object({}),
  statuses: ['creating'],
});

/** Applies one view for each position, and returns the start times in the last status. */
function startTimesAfter(
  ...positions: Pick<ContextView, 'flowRun' | 'idx' | 'since'>[]
): string[] | undefined {
  const object: FlowObject = { metadata: { name: 'c' }, spec: {} };
  for (const position of positions) {
    const operationContext = { name: 'create', ...position } as ContextView;
    object.status = applyFlowView(
      kind,
      object,
      { status: 'creating', operationContext, conditions: [] },
      new Date(0),
    );
  }
  return object.status?.operationContext?.taskStartTimes;
}

const task = (idx: number, since: string, flowRun = 1) => ({ idx, since, flowRun });

it('keeps the start of each task that status has shown, until the flow starts again [F5.6]', () => {
  expect(startTimesAfter(task(0, 'a'))).toEqual([]);
  expect(startTimesAfter(task(1, 'a'), task(1, 'a'), task(3, 'c'))).toEqual(['a', '', 'c']);
  expect(startTimesAfter(task(1, 'a'), task(3, 'c'), task(2, 'e'))).toEqual(['', 'e']);
  expect(startTimesAfter(task(1, 'a'), task(2, 'e', 2))).toEqual(['', 'e']);
});
