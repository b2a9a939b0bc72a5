import { describe, expect, it } from 'vitest';
import type { DRPlan } from '../../../../api/plan/types.js';
import { buildRunDetails } from '../../../../api/plan/view/run-details.js';
import { createStyle } from '../../core/render/style.js';
import { describeReadiness } from './readiness.js';

const style = createStyle({ color: false, unicode: true });
const TIME = '2026-03-01T02:00:00Z';
const HOSTILE = 'a\x1b[2J\nb';

describe('the readiness of a plan in the terminal [O9.1]', () => {
  const plan: DRPlan = {
    metadata: { name: 'p', generation: 2 },
    spec: { stages: [], readiness: {} },
    status: {
      conditions: [
        {
          type: 'RecoveryReady',
          status: 'False',
          reason: 'ChecksFailed',
          message: '',
          lastTransitionTime: TIME,
          observedGeneration: 1,
        },
      ],
      readiness: {
        evaluatedAt: TIME,
        checks: [{ name: 'ActionsAccepted', status: 'False', required: true, message: HOSTILE }],
        findings: [{ at: '0/0/0', action: HOSTILE, level: 'Problem', reason: 'Forbidden', message: HOSTILE }],
      },
    },
  };
  const lines = describeReadiness(plan, { style, now: Date.parse(TIME) });

  it('points out a result that predates an edit', () => {
    expect(lines.slice(0, 2)).toEqual([
      'Recovery ready: False (ChecksFailed)',
      expect.stringContaining('before the plan last changed'),
    ]);
  });

  it('prints no control characters', () => {
    expect(lines.at(-1)).toContain('Forbidden');
    expect(lines.filter((line) => /\p{Cc}/u.test(line))).toEqual([]);
  });
});

describe('the critical path in the terminal [O6.4]', () => {
  it('shows the ten longest segments in time order, and that there are more', () => {
    const criticalPath = Array.from({ length: 12 }, (_, i) => ({
      name: `a${i}`,
      startTime: TIME,
      duration: `${i}s`,
    }));
    const { tables = [] } = buildRunDetails({ spec: {}, status: { objectives: { criticalPath } } });
    const { title, rows = [] } = tables.at(-1) ?? {};
    expect(title).toBe('Critical path (10 longest)');
    expect(rows.map((row) => row.cells.at(-1))).toEqual(criticalPath.slice(2).map(({ name }) => name));
  });
});
