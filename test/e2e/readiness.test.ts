/** Continuous readiness and recovery objectives, with real RBAC, Secrets and the CLI. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { accountUser } from '../../api/core/service-account.js';
import { parseDuration } from '../../api/core/duration.js';
import type { Action, DRPlan } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { createAccount, grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('readiness'), startRecorder()]);
  await createAccount(stack.kube, { namespace: stack.namespace, name: 'dr' }, [
    { apiGroups: [''], resources: ['secrets', 'configmaps'], verbs: ['get'] },
  ]);
});
afterAll(() => Promise.all([stack.close(), recorder.close()]));

const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const scrape = async (): Promise<string> => (await fetch(servers.endpoints.metrics.bridge ?? '')).text();
const createObject = (kind: string, name: string, fields: object) =>
  stack.create({ apiVersion: 'v1', kind, metadata: { namespace: stack.namespace, name }, ...fields });

async function listEventReasons(name: string): Promise<string[]> {
  const { items } = await stack.kube.list<KubeObject & { reason: string; regarding: { name: string } }>(
    { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
    { namespace: stack.namespace },
  );
  return items.filter(({ regarding }) => regarding.name === name).map(({ reason }) => reason);
}

const untilReason = (name: string, reason: string): Promise<DRPlan> =>
  poll(
    () => stack.getPlan(name),
    (plan) => condition(plan, 'RecoveryReady')?.reason === reason,
  );

/** Grants or revokes the account's permission to create ConfigMaps, and waits until the API server applies that. */
async function setPermission(isGranted: boolean): Promise<void> {
  const { kube, namespace } = stack;
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['create', 'delete'] }];
  if (isGranted)
    await grant(kube, { namespace, name: 'write' }, rules, { kind: 'ServiceAccount', name: 'dr', namespace });
  else
    for (const kind of ['RoleBinding', 'Role'])
      await kube.delete({ apiVersion: 'rbac.authorization.k8s.io/v1', kind, namespace, name: 'write' });
  const spec = {
    user: accountUser(namespace, 'dr'),
    resourceAttributes: { namespace, verb: 'create', resource: 'configmaps' },
  };
  await poll(
    () =>
      kube.raw<{ status: { allowed: boolean } }>({
        method: 'POST',
        path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
        body: { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', spec },
      }),
    ({ status }) => status.allowed === isGranted,
  );
}

describe('a plan with readiness checks', () => {
  const createToken = () => createObject('Secret', 'gslb', { stringData: { token: 'canary-token' } });

  it('becomes ready without changing or sending anything [O5.1] [O5.5]', async () => {
    await Promise.all([setPermission(true), createToken()]);
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'site-$(params.to)' },
    });
    const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'gslb', key: 'token' } }];
    const actions: Action[] = [
      { name: 'promote', type: 'KubernetesResource', resource: { operation: 'Create', manifest } },
      {
        name: 'switch',
        type: 'HTTP',
        http: { url: `${recorder.url}/switch`, method: 'POST', headersFrom },
        accept: ['NoRollback'],
      },
    ];
    await stack.simplePlan('shop', actions, {
      workflow: { parameters: [{ name: 'to', required: true }] },
      plan: { serviceAccountName: 'dr', readiness: { gate: true, params: [{ name: 'to', value: 'b' }] } },
    });
    await untilReason('shop', 'ChecksPassed');
    const { code, out } = await cli('ready', 'shop');
    expect([code, out]).toEqual([0, expect.stringContaining('1 step passed, 0 failed, 1 not checked')]);
    const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'site-b' };
    expect([await stack.kube.get(key), recorder.of('/switch')]).toEqual([undefined, []]);
  });

  it('turns False at the next check after a permission is revoked, and gates Planned runs [O5.2] [O3.6] [O9.1]', async () => {
    await setPermission(false);
    const { code, out } = await cli('ready', 'shop', '--now');
    expect(code).toBe(1);
    expect(out).toMatch(/0\/0\/0 +promote +Problem +Forbidden .*cannot create resource "configmaps"/);
    const plan = await stack.getPlan('shop');
    expect(condition(plan, 'RecoveryReady')).toMatchObject({ status: 'False', reason: 'ChecksFailed' });
    expect([plan.status?.phase, condition(plan, 'Ready')?.status]).toEqual(['Ready', 'True']);
    const refused = await stack.ended(await stack.execute('shop', { params: [{ name: 'to', value: 'b' }] }));
    expect(refused.status?.message).toMatch(/would fail with Forbidden.*cannot create resource "configmaps"/);
    expect((await cli('get', 'plans')).out).toContain('RecoveryReady=False');
    expect((await cli('describe', 'shop')).out).toMatch(/ActionsAccepted +Failed +Yes/);
    expect(await scrape()).toMatch(/plans_by_readiness\{status="False",reason="ChecksFailed".*\} [1-9]/);
    await setPermission(true);
    expect((await cli('ready', 'shop', '--now')).code).toBe(0);
  });

  it('turns False at the next check after a Secret is deleted, and emits Events [O5.2] [O5.6]', async () => {
    await stack.kube.delete({ apiVersion: 'v1', kind: 'Secret', namespace: stack.namespace, name: 'gslb' });
    const { code, out } = await cli('ready', 'shop', '--now', '-o', 'json');
    expect([code, JSON.parse(out)]).toMatchObject([
      1,
      {
        condition: {
          status: 'False',
          message: expect.stringContaining(`Secret ${stack.namespace}/gslb`) as string,
        },
        findings: [{ at: '0/0/1', reason: 'SecretNotFound' }],
      },
    ]);
    const reasons = await poll(
      () => listEventReasons('shop'),
      (found) => found.length >= 3,
    );
    expect(reasons.sort()).toEqual(['ReadinessRegressed', 'ReadinessRegressed', 'ReadinessRestored']);
  });

  it('lets an Emergency run through the gate, and is checked again after the revert [O3.6] [O5.3]', async () => {
    await createToken();
    const run = await stack.ended(
      await stack.execute('shop', { runMode: 'Emergency', params: [{ name: 'to', value: 'b' }] }),
    );
    expect(run.status?.phase).toBe('Succeeded');
    await untilReason('shop', 'PlanExecuted');
    await stack.ended(await stack.revert(run));
    await untilReason('shop', 'ChecksPassed');
  });

  it('checks nothing for a workflow that the bridge did not start [O11.6]', async () => {
    const query = `WorkflowType = 'drReadiness' AND ExecutionStatus = 'Completed'`;
    const found = await stack.temporal.workflow.list({ query })[Symbol.asyncIterator]().next();
    const { workflowId, taskQueue } = found.value as { workflowId: string; taskQueue: string };
    const { events } = await stack.temporal.workflow.getHandle(workflowId).fetchHistory();
    const [payload] = events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads ?? [];
    const { payloadCodecs, payloadConverter } = stack.temporal.options.loadedDataConverter;
    const [decoded] = (await payloadCodecs[0]?.decode([payload ?? {}])) ?? [payload];
    const sealed = payloadConverter.fromPayload<{ seal: string }>(decoded ?? {});
    expect(sealed.seal).toBeTypeOf('string');
    const id = unique('copy');
    for (const [index, input] of [sealed, { ...sealed, workflowId: `${id}-1` }, null].entries()) {
      const copy = stack.temporal.workflow.execute('drReadiness', {
        workflowId: `${id}-${index}`,
        taskQueue,
        args: [input],
      });
      await expect(copy).rejects.toMatchObject({ cause: { cause: { type: 'NotSealed' } } });
    }
  });
});

describe('a plan with objectives', () => {
  it('is rejected with rto: 0, with the path, the value and the format [O6.1]', async () => {
    const stages = [{ name: 's', workflows: [{ workflowRef: { name: 'shop' } }] }];
    await expect(stack.plan('zero', { stages, objectives: { rto: 0 as unknown as string } })).rejects.toThrow(
      'spec.objectives.rto: is 0; must be a duration above zero',
    );
  });

  it('measures a run, its replication lag and its critical path [O6.2] [O6.4]', async () => {
    await createObject('ConfigMap', 'sync', { data: { time: new Date(Date.now() - 120_000).toISOString() } });
    const manifestRef = { apiVersion: 'v1', kind: 'ConfigMap', name: 'sync', jsonPath: '{.data.time}' };
    await stack.simplePlan(
      'met',
      [http('first', `${recorder.url}/first`), http('slow', `${recorder.url}/slow?delay=300`)],
      {
        plan: {
          serviceAccountName: 'dr',
          objectives: { rto: '1h', rpo: '1h', lastSyncFrom: { manifestRef } },
        },
      },
    );
    const run = await stack.ended(await stack.execute('met', { runMode: 'Emergency' }));
    const { rto, rpo, criticalPath = [] } = run.status?.objectives ?? {};
    expect([rto?.state, rpo?.state, condition(run, 'ObjectiveMet')?.status]).toEqual(['Met', 'Met', 'True']);
    expect(parseDuration(rpo?.measured ?? '')).toBeGreaterThanOrEqual(118_000);
    expect(criticalPath.flatMap(({ name }) => name ?? [])).toEqual(['first', 'slow']);
    const [row] = (await stack.getPlan('met')).status?.executionHistory ?? [];
    expect(row).toMatchObject({ runMode: 'Emergency', measured: rto?.measured });
    expect((await cli('describe', run.metadata.name)).out).toMatch(
      /RTO: +Met: recovered in[^]*Critical path:[^]*0\/0\/1 +slow/,
    );
    expect(await scrape()).toMatch(/objectives_total\{run_mode="Emergency",result="ObjectivesMet".*\} [1-9]/);
  });

  it('reports a missed RTO while the run waits, and lets it succeed [O6.3]', async () => {
    await stack.simplePlan('late', [http('held', `${recorder.url}/held?held`)], {
      plan: { objectives: { rto: '4s' } },
    });
    const run = await stack.execute('late');
    const waiting = await stack.until(run, ({ status }) => status?.objectives?.rto?.state === 'Missed');
    expect([waiting.status?.phase, condition(waiting, 'ObjectiveMet')?.status]).toEqual([
      'Running',
      'Unknown',
    ]);
    recorder.release('/held');
    const ended = await stack.ended(run);
    expect([ended.status?.phase, condition(ended, 'ObjectiveMet')?.reason]).toEqual([
      'Succeeded',
      'RTOMissed',
    ]);
    expect(
      (await listEventReasons(run.metadata.name)).filter((reason) => reason === 'ObjectiveMissed'),
    ).toHaveLength(1);
  });

  it("shows a fenced drill's recovery time in the next readiness check [O5.2] [O6.1]", async () => {
    await stack.simplePlan('drilled', [{ name: 'wait', type: 'Wait', wait: { duration: '100ms' } }], {
      plan: { drill: { fence: {} }, objectives: { rto: '1h' }, readiness: { maxDrillAge: '24h' } },
    });
    await untilReason('drilled', 'Warnings');
    const drill = await stack.ended(await stack.execute('drilled', { runMode: 'Drill' }));
    const { rto } = drill.status?.objectives ?? {};
    expect(rto?.startTime).toBe(drill.status?.stageStatuses?.[0]?.startTime);
    const { status } = await untilReason('drilled', 'ChecksPassed');
    expect(status?.readiness?.checks?.at(-2)).toMatchObject({
      name: 'DrillWithinRTO',
      message: `drill "${drill.metadata.name}" recovered in ${rto?.measured} (RTO 1h)`,
    });
  });
});
