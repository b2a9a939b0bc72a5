import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { canonicalJson } from '../../../core/json.js';
import { buildRunReport, type ReportSource } from '../build.js';
import type { RunReport } from '../document.js';
import type { Snapshot } from '../../snapshot/snapshot-types.js';
import {
  at,
  HOSTILE_TEXT,
  hostileRun,
  largeRun,
  recoveredRun,
  SAMPLE_START,
  sampleAction,
  sampleCondition,
  sampleExecution,
  sampleStage,
  waitingRun,
} from '../../testing/sample-runs.js';
import type { DRPlanExecution, Parameter } from '../../types.js';
import { renderReportFiles } from './files.js';

function render(execution: DRPlanExecution, more: Partial<ReportSource> = {}) {
  const origin = { keyId: '0123456789abcdef', cluster: 'c0ffee00' };
  const source = {
    execution,
    snapshot: { missing: 'gone' },
    trustsStamps: true,
    origin,
    now: SAMPLE_START + 300_000,
    ...more,
  };
  const files = renderReportFiles(buildRunReport(source));
  return {
    ...files,
    report: JSON.parse(files.json) as RunReport,
    verdict: /<h1>(.*?)<\/h1>/.exec(files.html)?.[1],
  };
}

function snapshotWith(globalParams: Parameter[], ...stageParams: Parameter[][]): Snapshot {
  const stages = stageParams.map((params, index) => ({
    name: `s${index}`,
    workflows: [{ workflowRef: { name: 'w' }, params }],
  }));
  return {
    plan: { name: 'shop', namespace: 'shop', uid: 'u', generation: 1, spec: { globalParams, stages } },
    workflows: {
      'shop/w': {
        uid: 'w',
        generation: 1,
        spec: { actions: [], parameters: [{ name: 'site', default: 'a' }] },
      },
    },
    params: [],
    operation: 'Execute',
    runMode: 'Planned',
  };
}

const withStatus = (execution: DRPlanExecution, status: DRPlanExecution['status']): DRPlanExecution => ({
  ...execution,
  status: { ...execution.status, ...status },
});

describe('report.json', () => {
  it('is canonical JSON with the requester, the steps, the audit trail and the objectives [O7.2]', () => {
    const { json, report } = render(recoveredRun());
    expect(json).toBe(`${canonicalJson(report)}\n`);
    expect(report).toMatchObject({
      type: 'drover.report/v1',
      execution: {
        runMode: 'Emergency',
        requester: { user: 'requester', verified: true },
        snapshotDigest: 'ab'.repeat(32),
      },
      objectives: { rto: { measured: '8m12s' }, rpo: { measured: '42s' } },
      audit: [
        { verb: 'approve', user: 'approver' },
        { verb: 'retry', params: { endpoint: 'db-2' } },
      ],
    });
    expect(report.steps.filter(({ level }) => level === 'action')).toHaveLength(8);
  });

  it('has the whole critical path, which adds up to the recovery time [O7.2] [O6.4]', () => {
    const { criticalPath } = render(recoveredRun()).report;
    expect(criticalPath.reduce((sum, { start, end }) => sum + Date.parse(end) - Date.parse(start), 0)).toBe(
      492_000,
    );
    expect(criticalPath.flatMap(({ step }) => step ?? [])).not.toContain('2/0/0');
    expect(render(largeRun(() => '')).report.criticalPath).toHaveLength(4000);
  });

  it('depends neither on the time nor on the state of its delivery [O7.2]', () => {
    const failing = withStatus(recoveredRun(), {
      conditions: [sampleCondition('ReportStored', 'Unknown', 'StoreFailing')],
    });
    expect(render(failing, { now: 0 }).html).toBe(render(recoveredRun()).html);
  });

  it('lists the effective parameters, with the workflows in which they differ [O7.2]', () => {
    const snapshot = snapshotWith([{ name: 'to', value: 'b' }], [], [{ name: 'site', value: 'c' }]);
    expect(render(recoveredRun(), { snapshot }).report).toMatchObject({
      parameters: [
        { name: 'site', value: 'a', workflows: ['0/0'] },
        { name: 'site', value: 'c', workflows: ['1/0'] },
        { name: 'to', value: 'b' },
      ],
      omitted: [],
    });
    expect(render(recoveredRun()).report.omitted).toEqual([
      expect.stringContaining('Only the parameters that the execution sets'),
    ]);
  });

  it('contains no secret parameter and no response body, wherever they were echoed [O7.2]', () => {
    const secret = 'canary/se cret';
    const echoed = `POST https://x/?t=${encodeURIComponent(secret)} returned 500 ("canary-body \\"quoted\\"")`;
    const failed = sampleAction('call', 0, 1, {
      phase: 'Failed',
      message: echoed,
      outputs: { httpResponse: { statusCode: 500, body: 'canary-body' }, values: { id: 'canary-output' } },
    });
    const cut = sampleAction('cut', 1, 2, {
      message: `got "${secret.slice(0, -2)}…"; GET https://x returned 200 ("canary-cut…`,
    });
    const stage = sampleStage('a', [failed, cut]);
    stage.workflowExecutions = stage.workflowExecutions?.map((workflow) => ({ ...workflow, item: secret }));
    const refused = {
      id: '1',
      verb: 'retry',
      user: 'u',
      verified: true,
      time: at(1),
      result: 'Refused' as const,
    };
    const execution = sampleExecution(
      {
        phase: 'Failed',
        message: `stage failed: ${echoed}`,
        completionTime: at(2),
        stageStatuses: [stage],
        interventions: [{ ...refused, params: { password: 'canary-new' }, reason: 'try canary-new' }],
      },
      { reason: `rotate ${Buffer.from(secret).toString('base64')}` },
    );
    const snapshot = snapshotWith(
      [
        { name: 'apiToken', value: secret },
        { name: 'url', value: `https://${secret}@x` },
      ],
      [],
    );
    const { json, html, report } = render(execution, { snapshot });
    expect(json + html).not.toMatch(/canary|Y2FuYXJ5/);
    expect(report.parameters).toContainEqual({ name: 'apiToken', value: '[redacted]' });
    expect(report.problems[0]?.message).toBe('POST https://x/?t=[redacted] returned 500');
  });
});

describe('report.html', () => {
  it('begins with a verdict that never hides a miss, a warning or a missing fence [O7.4]', () => {
    const run = recoveredRun();
    const missed = withStatus(run, {
      objectives: { rto: { target: '5m', state: 'Missed', measured: '8m12s' } },
    });
    const unconfirmed = withStatus(run, {
      conditions: [sampleCondition('StopUnconfirmed', 'True', 'PodsDidNotEnd')],
    });
    const unfenced = { ...run, spec: { ...run.spec, runMode: 'Drill' as const } };
    expect(
      [run, missed, unconfirmed, unfenced, hostileRun(), waitingRun()].map((one) => render(one).verdict),
    ).toEqual([
      'Emergency run succeeded within the RTO',
      'Emergency run succeeded, but missed the RTO',
      'Emergency run succeeded within the RTO, with warnings',
      'Unfenced drill succeeded within the RTO',
      'Drill failed',
      'Planned run is still running',
    ]);
  });

  it('qualifies the recovery time of a drill that ran only some actions [O7.4]', () => {
    const drill = withStatus(recoveredRun(), { drillCoverage: { ran: 3, dryRun: 5, skipped: 0 } });
    expect(render(drill).html).toContain('Only 3 of 8 actions ran, so a real recovery may take longer.');
  });

  it('marks an unsigned report, and renders a run that never started [O7.4]', () => {
    const { html } = render({ ...recoveredRun(), status: undefined }, { origin: undefined });
    expect(html).toContain('<b>Unsigned</b>');
    expect(html).not.toMatch(/NaN|undefined|Infinity/);
    expect(render(recoveredRun()).html).not.toMatch(/Unsigned|NaN|undefined|Infinity/);
  });

  it('keeps markup, terminal codes and long text as text, and refers to nothing outside [O7.4]', () => {
    const { html, report } = render(hostileRun());
    const tags = [...html.matchAll(/<([a-z]+)[^>]*>/g)];
    expect(
      tags.filter(([tag, name]) => /^(script|img)$/.test(name ?? '') || /\b(src|href)=(?!"#)/.test(tag)),
    ).toEqual([]);
    expect(html).toContain(
      '&quot;&gt;&lt;script&gt;alert(1)&lt;/script&gt;&lt;img src=x&gt;{{ .x }}\\u001b[2J',
    );
    expect(html).not.toMatch(/[^\P{Cc}\n]|\u202e|url\(|@import|W{2001}/u);
    expect(html).toContain('continued in report.json');
    expect(report.steps.at(-1)?.message).toBe(HOSTILE_TEXT);
  });

  it('shows all of 2,000 actions in at most 1.5 MB, even with long messages [O7.4]', () => {
    const { html } = render(largeRun(() => `${'<'.repeat(200)}${randomBytes(100).toString('hex')}`));
    expect(Buffer.byteLength(html)).toBeLessThanOrEqual(1_500_000);
    expect(html.match(/<tr class="action">/g)).toHaveLength(2000);
  });
});

it('names the actions that the preflight did not try [O4.9]', () => {
  const untriedActions = [{ at: '0/0/1', action: 'switch-dns', message: 'the request is <not> sent' }];
  const preflight = { actions: 2, accepted: 1, warnings: 0, problems: 0, untried: 1, untriedActions };
  const { html, report } = render(sampleExecution({ phase: 'Succeeded', preflight }, { runMode: 'Preview' }));
  expect(report.preflight?.untriedActions).toEqual(untriedActions);
  expect(html).toMatch(/id="untried".*switch-dns.*is &lt;not&gt; sent/s);
});

it('names an approver who requested an earlier part of the recovery', () => {
  const problemsWith = (user: string) => {
    const approval = { excludeRequester: true, answers: [{ user, decision: 'Approve', time: at(5) }] };
    const execution = sampleExecution({
      phase: 'Succeeded',
      continues: { name: 'first', parts: [{ name: 'first', uid: 'u', requestedBy: 'alice' }] },
      stageStatuses: [
        sampleStage('s', [sampleAction('sign-off', 0, 5, { type: 'Approval', outputs: { approval } })]),
      ],
    });
    return render(execution).json;
  };
  expect(problemsWith('alice')).toContain('it was given by alice, who had requested execution');
  expect(problemsWith('bob')).not.toContain('who had requested execution');
});
