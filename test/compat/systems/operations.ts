import { join } from 'node:path';
import { expect } from 'vitest';
import { poll } from '../../support/poll.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const apiVersion = 'dr.bkbcs.tencent.com/v1alpha1';
const FENCED = 'rehearsal';
/** The execution whose signed report exists when `start` returns. */
export const REPORTED_RUN = 'reported';

const objectOf = (kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
});
const planOf = (name: string, more: object = {}) =>
  objectOf('DRPlan', name, {
    stages: [{ name: 'mark', workflows: [{ workflowRef: { name: 'mark' } }] }],
    ...more,
  });
const manifest = `{ apiVersion: v1, kind: ConfigMap, metadata: { name: "{{ .planName }}", namespace: ${FENCED} } }`;
const readMarks = (cli: Cli): Promise<string> =>
  cli.read('.items[*].metadata.name', 'configmap', 'drilled', 'proposed', '-n', FENCED, '--ignore-not-found');
const waitForReport = (cli: Cli, run: string): Promise<void> =>
  cli.waitFor('.status.conditions[?(@.type=="ReportStored")].status', 'True', `drplanexecution/${run}`);
const readFirings = (cli: Cli, field: string): Promise<string> =>
  cli.read(`.items[?(@.spec.planRef=="scheduled")]${field}`, 'drplanexecutions');

/** A drill that holds its result, a proposal that waits for its approval, a trigger and a signed report. */
export const operations: SystemScenario = {
  name: 'drill and proposal',
  since: '0.2.0',
  upFlags: [],
  waitingWorkflows: ['drPlanExecution'],

  async start(cli) {
    const labels = { 'dr.bkbcs.tencent.com/drill-target': 'allowed' };
    await cli.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: FENCED, labels } },
      objectOf('DRWorkflow', 'mark', {
        actions: [{ name: 'mark', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } }],
      }),
      planOf('drilled', {
        report: {},
        drill: { fence: { namespaces: [FENCED] }, default: 'Run', holdFor: '2h' },
      }),
      planOf('reported', { report: {}, readiness: {}, objectives: { rto: '1h' } }),
      planOf('proposed'),
      planOf('scheduled'),
    );
    await cli.waitFor('.status.phase', 'Ready', 'drplan', 'drilled', 'reported', 'proposed', 'scheduled');
    const runOf = (planRef: string, more: object = {}) =>
      objectOf('DRPlanExecution', planRef, { planRef, operationType: 'Execute', ...more });
    await cli.apply(
      runOf('drilled', { runMode: 'Drill' }),
      runOf(REPORTED_RUN),
      runOf('proposed', { approval: { approvers: { groups: ['system:masters'] }, excludeRequester: false } }),
      objectOf('DRTrigger', 'minutely', {
        planRef: 'scheduled',
        runMode: 'Preview',
        schedule: { cron: '* * * * *', timeZone: 'UTC' },
      }),
    );
    await cli.waitFor('.status.waitingFor', 'Hold', 'drplanexecution/drilled');
    await cli.waitFor('.status.waitingFor', 'Proposal', 'drplanexecution/proposed');
    await waitForReport(cli, REPORTED_RUN);
    expect(await readMarks(cli)).toBe('drilled');
  },

  async finish(cli) {
    const firedBefore = await readFirings(cli, '.metadata.name');
    await cli.run('clean-up', 'drilled', '--yes');
    await cli.run('approve', 'proposed', '--yes');
    await cli.waitFor('.status.phase', 'Succeeded', 'drplanexecution', 'drilled', 'proposed');
    expect(await readMarks(cli)).toBe('proposed');
    await waitForReport(cli, 'drilled');
    for (const run of [REPORTED_RUN, 'drilled']) {
      const folder = join(cli.dataDir, `report-${run}`);
      await cli.run('report', 'get', run, '--dir', folder);
      expect(await cli.run('report', 'verify', folder)).toContain('is authentic');
    }
    const fired = await poll(async () =>
      (await readFirings(cli, '.metadata.name')).split(' ').find((name) => !firedBefore.includes(name)),
    );
    await cli.waitFor('.status.phase', 'Succeeded', `drplanexecution/${fired}`);
  },
};
