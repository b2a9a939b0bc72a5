import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { APPLICATION_KIND_NAME as APPLICATION } from '../../../../api/plan/application/names.js';
import { DR_KIND_NAMES } from '../../../../api/plan/kind-names.js';
import { startMemoryCluster, type MemoryCluster } from '../../testing/memory-cluster.js';
import { startCommand } from '../../testing/run-command.js';

let cluster: MemoryCluster;
beforeEach(async () => {
  cluster = await startMemoryCluster();
});
afterEach(() => cluster.close());

const drover = (line: string) => startCommand(cluster.kubeconfig, line).ended;
const sites = (a: string, b: string) => [
  { name: 'a', state: a },
  { name: 'b', state: b },
];
const AT_A = { activeSite: 'a', sites: sites('Running', 'Stopped') };
const AT_B = { activeSite: 'b', sites: sites('Stopped', 'Running') };

const putApplication = (name: string, status: object = AT_A, spec = {}, metadata = {}) =>
  cluster.put(APPLICATION, name, { metadata, spec: { sites: ['a', 'b'], ...spec }, status });

let second = 0;
function putRun(name: string, status: object, spec = {}) {
  const creationTimestamp = new Date(Date.UTC(2030, 0, 1, 0, 0, second++)).toISOString();
  cluster.put(DR_KIND_NAMES.DRPlanExecution, name, {
    metadata: { creationTimestamp },
    spec: { planRef: name.replace(/-\d$/, ''), operationType: 'Execute', ...spec },
    status: { temporal: {}, snapshotRef: {}, ...status },
  });
}

const inStage = (name: string, action: object) => ({
  phase: 'Running',
  stageStatuses: [
    {
      name,
      phase: 'Running',
      workflowExecutions: [
        { workflowRef: { name }, actionStatuses: [{ name, phase: 'Running', ...action }] },
      ],
    },
  ],
});
const asking = (stage: string) => ({
  ...inStage(stage, {
    type: 'Approval',
    outputs: { approval: { message: `Move the ${stage}`, approvers: {}, quorum: 1, answers: [] } },
  }),
  waitingFor: 'Approval',
});
const specs = () => cluster.writes.map(({ spec }) => spec as Record<string, string>);

describe('failover --from [O12.17]', () => {
  it('moves an application again whose last run had started long after it took the lock', async () => {
    putApplication('slow', {
      ...AT_A,
      move: { execution: 'slow-to-b-1', startTime: '2030-01-01T00:00:00Z' },
    });
    putRun('slow-to-b-1', { phase: 'Succeeded', startTime: '2030-01-01T00:00:09Z' });
    await drover('failover --from a --run-mode Emergency --yes');
    expect(specs()).toMatchObject([{ planRef: 'slow-to-b' }]);
  });

  it('starts what is missing by priority, continues what has failed, and leaves the rest', async () => {
    for (const name of ['failed', 'moving', 'refused', 'new']) putApplication(name);
    putApplication('urgent', AT_A, { priority: 9 }, { namespace: 'other' });
    putApplication('there', AT_B);
    putApplication('elsewhere', {}, { sites: ['c', 'd'] });
    putRun('failed-to-b-1', { phase: 'Failed' });
    putRun('moving-to-b-1', { phase: 'Running' }, { runMode: 'Emergency' });
    putRun('refused-to-b-1', { phase: 'Failed', reason: 'Refused' });
    const { err } = await drover('failover --from a -A --run-mode Emergency --yes');
    expect(err).toMatch(/other\/urgent +9[^]*continue failed-to-b-1[^]*under way[^]*already there/);
    expect(err).not.toContain('elsewhere');
    expect(
      specs()
        .map((spec) => [spec.planRef, spec.continueExecutionRef, spec.runMode])
        .sort(),
    ).toEqual([
      ['failed-to-b', 'failed-to-b-1', 'Emergency'],
      ['new-to-b', undefined, 'Emergency'],
      ['refused-to-b', undefined, 'Emergency'],
      ['urgent-to-b', undefined, 'Emergency'],
    ]);
  });

  it('does not continue an attempt that a later move has overtaken', async () => {
    putApplication('web');
    putRun('web-to-b-1', { phase: 'Failed' });
    putRun('web-to-a-1', { phase: 'Succeeded' });
    await drover('failover --from a --run-mode Emergency --yes');
    expect(specs()).toEqual([{ planRef: 'web-to-b', operationType: 'Execute', runMode: 'Emergency' }]);
  });

  it.each([
    [true, 'web-to-b-1'],
    [undefined, undefined],
  ])('continues a failed attempt only if it was left unfinished: %s', async (unfinished, continued) => {
    putApplication('web', { ...AT_A, move: { startTime: '2031-01-01T00:00:00Z', unfinished } });
    putRun('web-to-b-1', { phase: 'Failed' });
    await drover('failover --from a --yes');
    expect(specs().map((spec) => spec.continueExecutionRef)).toEqual([continued]);
  });

  it('starts nothing for a move that has ended before the status shows it', async () => {
    putApplication('web');
    putRun('web-to-b-1', { phase: 'Succeeded' });
    expect([(await drover('failover --from a --yes')).code, specs()]).toEqual([0, []]);
  });

  it('takes over a Planned run only with --preempt', async () => {
    putApplication('web');
    putRun('web-to-b-1', asking('data'));
    const left = await drover('failover --from a --run-mode Emergency --yes');
    expect([left.code, specs()]).toEqual([1, []]);
    expect(left.err).toContain('add --preempt');
    await drover('failover --from a --run-mode Emergency --preempt --reason lost --yes');
    expect(specs()).toMatchObject([
      { continueExecutionRef: 'web-to-b-1', preempt: true, runMode: 'Emergency' },
    ]);
  });

  it.each([
    ['failover --from a -A --yes', 'failover --from a -A --run-mode Emergency'],
    ['failover web --to b --yes', 'failover web --to b --run-mode Emergency'],
  ])('prints the Emergency command for "%s" if the source is silent', async (line, printed) => {
    putApplication('web', { activeSite: 'a', sites: sites('Silent', 'Stopped') });
    const { code, err } = await drover(line);
    expect([code, specs()]).toEqual([3, []]);
    expect(err).toContain(`if it is lost: drover ${printed}`);
  });

  it.each([
    ['failover --from c', 'has the site "c"; their sites are a, b'],
    ['failover web', '--to SITE is missing'],
    ['failover web --to c', 'the sites of web are a and b, and it runs at a'],
    ['failover web --to a --run-mode Emergency', 'already runs at a alone'],
    ['failover web --from a', '--from takes the place of'],
    ['failover --from a --selector=', '--selector is empty'],
    ['failover -A', '-A and -l need --from'],
    ['cancel --from a --terminate', '--terminate cannot be combined'],
    ['approve', "missing required argument 'execution'"],
    ['failover --from a', 'confirmation is required'],
  ])('refuses "%s"', async (line, message) => {
    putApplication('web');
    expect((await drover(line)).err).toContain(message);
    expect(specs()).toEqual([]);
  });
});

describe('the commands for a group [O12.17]', () => {
  beforeEach(() => {
    for (const name of ['one', 'two']) putApplication(name);
  });
  const annotations = (key: string) => cluster.writes.map(({ metadata }) => metadata.annotations[key]);

  it('approve one stage at a time', async () => {
    putRun('one-to-b-1', asking('data'));
    putRun('two-to-b-1', asking('traffic'));
    expect((await drover('approve --from a --yes')).err).toMatch(/--stage data[^]*--stage traffic/);
    expect(cluster.writes).toEqual([]);
    putRun('two-to-b-1', asking('data'));
    const { code, err } = await drover('approve --from a --yes');
    expect([code, annotations(ANNOTATIONS.approve).length]).toEqual([0, 2]);
    expect(err).toMatch(/shop\/two-to-b-1 +Move the data/);
  });

  it('reach the approvals of nested runs from the outer one', async () => {
    putRun('outer-1', inStage('all', { type: 'Plan', outputs: { planExecutionRef: { name: 'inner-1' } } }));
    putRun('inner-1', asking('data'));
    const { code, err } = await drover('reject outer-1 --yes');
    expect([code, annotations(ANNOTATIONS.reject).length]).toEqual([0, 1]);
    expect(err).toContain('shop/inner-1');
  });

  it('cancel only the moves that leave the site', async () => {
    putRun('one-to-b-1', { phase: 'Running' });
    putRun('two-to-a-1', { phase: 'Running' });
    const { err } = await drover('cancel --from a --yes');
    expect(annotations(ANNOTATIONS.cancel)).toHaveLength(1);
    expect(err).toContain('shop/one-to-b-1');
  });

  it('continue the moves that owe steps', async () => {
    const tolerated = inStage('stop', {
      type: 'Workloads',
      phase: 'Skipped',
      reason: 'ToleratedInEmergency',
    });
    putRun('one-to-b-1', { ...tolerated, phase: 'Succeeded' }, { runMode: 'Emergency' });
    putRun('two-to-b-1', { phase: 'Succeeded' }, { runMode: 'Emergency' });
    expect((await drover('continue --from a --owed --yes')).code).toBe(64);
    await drover('continue --from a --owed --reason back --yes');
    expect(specs()).toMatchObject([{ continueExecutionRef: 'one-to-b-1', repeatActions: ['*'] }]);
  });

  it('fail if the owed steps were refused, and show why', async () => {
    const tolerated = inStage('stop', {
      type: 'Workloads',
      phase: 'Skipped',
      reason: 'ToleratedInEmergency',
    });
    putRun('one-to-b-1', { ...tolerated, phase: 'Succeeded' }, { runMode: 'Emergency' });
    const refused = { phase: 'Failed', message: 'add --repeat', temporal: undefined, snapshotRef: undefined };
    putRun('one-to-b-2', refused, { runMode: 'Emergency', continueExecutionRef: 'one-to-b-1' });
    putRun('two-to-b-1', { phase: 'Succeeded' });
    const { code, out } = await drover('watch --from a');
    expect([code, out]).toEqual([1, expect.stringContaining('failed in one-to-b-2: add --repeat')]);
  });

  it('watch until the last move has ended, and name the one that has failed', async () => {
    putRun('one-to-b-1', { phase: 'Succeeded' });
    putRun('two-to-b-1', asking('data'));
    const { ended } = startCommand(cluster.kubeconfig, 'watch --from a');
    await vi.waitFor(() => expect(cluster.countWatches()).toBe(1), 30_000);
    putRun('two-to-b-1', { phase: 'Failed', message: 'no quota' });
    const { code, out } = await ended;
    expect(code).toBe(1);
    expect(out).toMatch(/shop\/two: failed in two-to-b-1: no quota\n.*1 moved, 1 failed/);
  });

  it('report no success for an application that nothing has moved', async () => {
    putRun('one-to-b-1', { phase: 'Succeeded' });
    const { code, out } = await drover('watch --from a');
    expect([code, out]).toEqual([1, expect.stringContaining('shop/two: not started')]);
  });
});
