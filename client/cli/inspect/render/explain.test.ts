import { describe, expect, it } from 'vitest';
import {
  at,
  hostileRun,
  recoveredRun,
  SAMPLE_START,
  sampleAction,
  sampleApproval,
  sampleCondition,
  sampleExecution,
  sampleStage,
  waitingRun,
} from '../../../../api/plan/testing/sample-runs.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { buildExecutionView } from '../../../../api/plan/view-model.js';
import { createStyle } from '../../core/render/style.js';
import { describeExecution } from '../../testing/describe.js';
import { explainView } from './explain.js';
import { findReason } from '../../../../api/plan/reasons.js';
import { listNextSteps } from '../../plan/next-steps.js';

const options = {
  style: createStyle({ color: false, unicode: true }),
  now: SAMPLE_START + 360_000,
  width: undefined,
  formatCommand: (command: string) => `drover ${command}`,
};
function explain(execution: DRPlanExecution, width?: number, isComplete = false): string {
  const { name } = execution.metadata;
  const view = buildExecutionView(execution);
  const next = listNextSteps(execution, view, undefined);
  const explanation = {
    word: 'execution',
    name,
    view,
    next,
    details: `describe execution/${name}`,
    findReason,
  };
  return explainView(explanation, { ...options, width, isComplete }).join('\n');
}

describe('drover explain', () => {
  it('gives the cause of a waiting failure, the remaining RTO and the next commands [O9.2]', () => {
    expect(explain(waitingRun())).toMatchInlineSnapshot(`
      "Execution shop-x7k2p is Running and waits for a user.

      Action "promote" failed 2m ago: Timeout
        POST https://db-1/promote timed out after 30s
        Cause: An attempt took longer than its timeout.
        Fix: Check the target of the action, or raise \`timeout\`.

      Waiting for 2m: stage "database" needs a decision about "promote"
      9m0s of the RTO of 15m remain.

      Requested by: requester
      Started:      2026-03-01T04:00:00.000Z
      Plan:         shop

      Next:    drover retry shop-x7k2p --action promote
      Or:      drover skip shop-x7k2p --action promote --reason TEXT
      Or:      drover abort shop-x7k2p --action promote
      Details: drover describe execution/shop-x7k2p"
    `);
  });

  it('does not count the actions after a failure as progress [O9.2]', () => {
    const run = waitingRun();
    const status = { ...run.status, waitingFor: 'Failure', summary: { progress: '4/4' } };
    expect(explain({ ...run, status })).toMatch(/Progress: +\d\/\d actions succeeded, 1 failed/);
  });

  it('names who must approve a proposal, and until when [O9.2]', () => {
    const approval = { ...sampleApproval(), digest: 'd', expires: at(1800) };
    const conditions = [sampleCondition('Approved', 'Unknown', 'AwaitingApproval')];
    const text = explain(sampleExecution({ phase: 'Pending', approval, conditions }));
    expect(text).toContain(
      'Waiting for 6m (24m0s left): the proposal needs 1 approval from group on-duty: Promote site B?',
    );
    expect(text).toMatch(/Next: +drover approve shop-x7k2p\n/);
  });

  it('explains a run that did not start, and falls back to the message for an unknown reason [O9.2]', () => {
    const refused = (reason: string): string =>
      explain(sampleExecution({ phase: 'Failed', reason, message: 'details' }));
    expect(refused('PlanBusy')).toContain(
      'is Failed (PlanBusy): details\n  Cause: Another execution holds the lock',
    );
    expect(refused('Unheard')).toContain('is Failed (Unheard): details\n\n');
  });

  it('suggests nothing for a run that succeeded [O9.2]', () => {
    expect(explain(recoveredRun())).toContain('is Succeeded.\n\nRecovered in 8m12s, within the RTO of 15m.');
    expect(explain(recoveredRun())).not.toContain('Next');
  });

  it('counts the problems that it leaves out, and selects an action with an unsafe name by position [O9.2]', () => {
    const failed = Array.from({ length: 7 }, (_, index) =>
      sampleAction(`a; rm ${index}`, 0, 1, { phase: 'Failed' }),
    );
    const run = sampleExecution({
      phase: 'Running',
      stageStatuses: [sampleStage('s', failed, { phase: 'Running' })],
    });
    const text = explain(run);
    expect(explain(run, undefined, true)).toContain('Action "a; rm 6"');
    expect(text).toContain('… and 2 more.');
    expect(text).toContain('drover retry shop-x7k2p --action 0/0/0\n');
  });

  it('keeps terminal codes and long text harmless, as describe does [O9.2]', () => {
    const text = explain(hostileRun(), 80);
    expect(text + describeExecution(hostileRun()).join('\n')).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
    expect(text).toContain('<script>alert(1)</script>');
    expect(text.length).toBeLessThan(10_000);
  });
});

it('drover describe shows the wait, the drill, the findings and one audit trail [O1.9]', () => {
  const run = recoveredRun();
  run.status = {
    ...run.status,
    phase: 'Running',
    waitingFor: 'Hold',
    holdUntil: at(600),
    drillCoverage: { ran: 7, dryRun: 1, skipped: 0 },
    cancelRequest: { requestedBy: 'third', via: 'Signal', time: at(300) },
    preflight: {
      actions: 8,
      accepted: 7,
      warnings: 0,
      problems: 1,
      untried: 0,
      findings: [{ at: '3/0/0', action: 'scale-up', level: 'Problem', reason: 'Forbidden', message: 'no' }],
    },
  };
  expect(describeExecution(run).map((line) => line.trim().replace(/ +/g, ' '))).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^Waiting: Hold: /),
      'Drill coverage: 7 ran, 1 checked by dry run, 0 skipped',
      `Clean-up: starts at ${at(600)}`,
      'Action "scale-up" would fail: Forbidden: no',
      `${at(40)} approver: approve "site A is down" -> Applied`,
      `${at(229)} operator: retry 1/0 endpoint=db-2 "wrong endpoint" -> Applied`,
      `${at(300)} third (not verified): cancel -> Applied: via Signal`,
    ]),
  );
});
