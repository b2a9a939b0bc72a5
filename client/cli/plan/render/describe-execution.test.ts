import { describe, expect, it } from 'vitest';
import type { Condition } from '../../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { describeExecution } from '../../testing/describe.js';
import { transitionsBetween } from '../transitions.js';
import { outcomeLines } from './outcome.js';
import { createStyle } from '../../core/render/style.js';

const style = createStyle({ color: false, unicode: true });
const WHY = 'POST https://gslb.example/switch answered 503 after 4 attempts';
const condition = (type: string, status: 'True' | 'False'): Condition => ({
  type,
  status,
  reason: 'StageFailed',
  message: RUN,
  lastTransitionTime: '2026-01-01T00:00:09Z',
});
const FLOW = `action "dns" failed: ${WHY}`;
const STAGE = `workflow "flow" failed: ${FLOW}`;
const RUN = `stage "one" failed: ${STAGE}`;

function failed(effect: 'None' | 'Unknown'): DRPlanExecution {
  const times = { startTime: '2026-01-01T00:00:00Z', completionTime: '2026-01-01T00:00:09Z' };
  return {
    metadata: { name: 'run-1', namespace: 'shop' },
    spec: { planRef: 'p', operationType: 'Execute' },
    status: {
      ...times,
      phase: 'Failed',
      reason: 'StageFailed',
      message: RUN,
      conditions: [
        condition('Succeeded', 'False'),
        condition('Finished', 'True'),
        condition('Progressing', 'False'),
      ],
      stageStatuses: [
        {
          ...times,
          name: 'one',
          phase: 'Failed',
          message: STAGE,
          workflowExecutions: [
            {
              ...times,
              workflowRef: { name: 'flow' },
              phase: 'Failed',
              message: FLOW,
              actionStatuses: [
                {
                  ...times,
                  name: 'dns',
                  type: 'HTTP',
                  phase: 'Failed',
                  reason: 'HTTPStatus',
                  message: WHY,
                  effect,
                },
              ],
            },
          ],
        },
      ],
    },
  };
}

const count = (lines: readonly string[]): number => lines.join('\n').split(WHY).length - 1;

describe('a failure message', () => {
  it('appears in a description only for the run and for the action', () => {
    const lines = describeExecution(failed('Unknown'));
    expect(count(lines)).toBe(2);
    expect(lines.join('\n')).toMatch(/Progressing +False +StageFailed/);
  });

  it('appears once in the watch output, and once in its summary', () => {
    const notes = transitionsBetween(undefined, failed('Unknown'), '2026-01-01T00:01:00Z').map(
      ({ note = '' }) => note,
    );
    expect(count(notes)).toBe(1);
    expect(notes).toContain('action "dns" failed');
    const lines = outcomeLines(failed('Unknown'), { style, now: 0, formatCommand: (command) => command });
    expect(count(lines)).toBe(1);
    expect(lines[0]).toMatch(/stage "one" failed: workflow "flow" failed: action "dns" failed$/);
  });
});

describe('the suggested next step', () => {
  const next = (effect: 'None' | 'Unknown'): string =>
    outcomeLines(failed(effect), { style, now: 0, formatCommand: (command) => command }).join('\n');

  it('is a revert if an action may have had an effect', () => {
    expect(next('Unknown')).toContain('to revert: revert run-1');
    expect(next('None')).not.toContain('to revert:');
  });

  it('is to resume a failed revert, unless there was nothing to undo', () => {
    const after = (reason: string): string => {
      const run = failed('None');
      const conditions = [
        { type: 'Succeeded', status: 'False' as const, reason, message: '', lastTransitionTime: '' },
      ];
      const spec = { ...run.spec, operationType: 'Revert' as const, revertExecutionRef: 'run-0' };
      return outcomeLines(
        { ...run, spec, status: { ...run.status, conditions } },
        { style, now: 0, formatCommand: (command) => command },
      ).join('\n');
    };
    expect(after('StageFailed')).toContain('to resume the revert after fixing the cause: revert run-0');
    expect(after('NothingToUndo')).not.toContain('to resume the revert');
  });
});
