import { describe, expect, it } from 'vitest';
import { summarizeStages } from '../../../../api/plan/progress.js';
import type { DRPlanExecution, StageStatus } from '../../../../api/plan/types.js';
import { describeExecution } from '../../testing/describe.js';
import { headline } from './live.js';
import { PLAN_TABLES } from './rows.js';
import { createStyle } from '../../core/render/style.js';

const style = createStyle({ color: false, unicode: true });

/** Builds an execution whose actions are in these phases, with the summary that the bridge writes. */
function execution(phase: string, ...actions: string[]): DRPlanExecution {
  const stages: StageStatus[] = [
    {
      name: 'one',
      phase: 'Succeeded',
      workflowExecutions: [
        {
          workflowRef: { name: 'flow' },
          phase: 'Succeeded',
          actionStatuses: actions.map((each, index) => ({ name: `a${index}`, phase: each })),
        },
      ],
    },
  ];
  return {
    metadata: { name: 'run-1', namespace: 'shop' },
    spec: { planRef: 'p', operationType: 'Execute' },
    status: {
      phase,
      ...(actions.length > 0 && { stageStatuses: stages, summary: summarizeStages(stages) }),
    },
  };
}

function renderProgress(of: DRPlanExecution): {
  cell: string | undefined;
  head: string;
  line: string | undefined;
} {
  const table = PLAN_TABLES.DRPlanExecution;
  return {
    cell: table.row(of, { style, now: 0 })[table.header.indexOf('PROGRESS')],
    head: headline(of, 0, style),
    line: describeExecution(of).find((line) => line.startsWith('Progress:')),
  };
}

describe('the progress of a run', () => {
  it.each(['Cancelled', 'Canceled', 'Failed'])(
    'that ended %s counts only succeeded actions, so that it does not appear complete',
    (phase) => {
      const { cell, head, line } = renderProgress(execution(phase, 'Succeeded', 'Failed', 'Skipped'));
      expect(cell).toBe('1/3 succeeded');
      expect(line).toMatch(/1\/3 actions succeeded, 1 failed, 1 skipped$/);
      expect(head).toContain('1/3 actions succeeded, 1 failed, 1 skipped');
    },
  );

  it('that is running counts finished actions, and reports failed ones', () => {
    const running = renderProgress(execution('Running', 'Succeeded', 'Failed', 'Running', 'Pending'));
    expect(running.cell).toBe('2/4');
    expect(running.line).toMatch(/2\/4 actions, 1 failed$/);
  });

  it('that succeeded is complete, even if conditions skipped actions', () => {
    expect(renderProgress(execution('Succeeded', 'Succeeded', 'Succeeded'))).toMatchObject({
      cell: '2/2',
      line: expect.stringMatching(/2\/2 actions$/) as string,
    });
    expect(renderProgress(execution('Succeeded', 'Succeeded', 'Skipped')).line).toMatch(
      /2\/2 actions, 1 skipped$/,
    );
  });

  it('that never started is omitted', () => {
    expect(renderProgress(execution('Failed'))).toMatchObject({ cell: '', line: undefined });
  });
});
