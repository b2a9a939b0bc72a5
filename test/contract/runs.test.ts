/** The lifecycle of executions and its effect on their plan (docs/dev/contracts/plans/5-executions.md#5-executions). */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ANNOTATIONS, API_VERSION, FINALIZERS, GROUP, LABELS } from '../../api/core/group.js';
import type { DRPlan, DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { historyText } from './history.js';
import { expectConsistentFinalStatus } from './final-status.js';

let stack: Stack;
let withoutAdmission: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, withoutAdmission, recorder] = await Promise.all([
    openStack('runs'),
    openStack('runs-unreviewed', { admission: 'disabled' }),
    startRecorder(),
  ]);
});
afterAll(async () => {
  await recorder.close();
  await Promise.all([stack.close(), withoutAdmission.close()]);
});

const key = (kind: 'DRPlan' | 'DRPlanExecution' | 'DRWorkflow', name: string, of = stack) => ({
  apiVersion: API_VERSION,
  kind,
  namespace: of.namespace,
  name,
});
const status = [{ name: 'status', default: 200 }];
const rerunWithStatus = (value: number) => ({
  rerun: 'Allowed' as const,
  params: [{ name: 'status', value }],
});

/** The parts of an OpenAPI schema that declare fields. */
interface Schema {
  properties?: Record<string, Schema>;
  items?: Schema;
}
const fieldsOf = ({ properties = {}, items }: Schema): string[] => [
  ...Object.entries(properties).flatMap(([name, schema]) => [name, ...fieldsOf(schema)]),
  ...(items === undefined ? [] : fieldsOf(items)),
];

/** Records every change to objects of a kind in the namespace until stopped. */
function watch<T extends { metadata: { resourceVersion?: string } }>(kind: 'DRPlan' | 'DRPlanExecution') {
  const stop = new AbortController();
  const seen: T[] = [];
  const ended = (async () => {
    const { metadata } = await stack.kube.list<T>(
      { apiVersion: API_VERSION, kind },
      { namespace: stack.namespace },
    );
    try {
      for await (const { type, object } of stack.kube.watch<T>(
        { apiVersion: API_VERSION, kind },
        { namespace: stack.namespace, resourceVersion: metadata.resourceVersion, signal: stop.signal },
      )) {
        if (type !== 'BOOKMARK') seen.push(object);
      }
    } catch (error) {
      if (!stop.signal.aborted) throw error;
    }
  })();
  return {
    seen,
    stop: async () => {
      stop.abort();
      await ended;
    },
  };
}
const version = (object: { metadata: { resourceVersion?: string } } | undefined): number =>
  Number(object?.metadata.resourceVersion);

describe('an execution', () => {
  it("cannot override its plan's fields: they are pruned, or rejected under strict validation [SEC4]", async () => {
    await stack.simplePlan('fixed', [http('a', `${recorder.url}/fixed`)]);
    const fields = {
      serviceAccountName: 'admin',
      failurePolicy: 'Continue',
      globalParams: [{ name: 'x', value: 'y' }],
      stages: [{ name: 's', workflows: [{ workflowRef: { name: 'other' } }] }],
      retryPolicy: { limit: 100 },
    };
    const execution = await stack.execute('fixed', fields as Partial<DRPlanExecutionSpec>);
    expect(execution.spec).toEqual({ planRef: 'fixed', operationType: 'Execute' });
    expect((await stack.ended(execution)).status?.phase).toBe('Succeeded');
    for (const [field, value] of Object.entries(fields)) {
      const refused = stack.kube.raw({
        method: 'POST',
        path: `/apis/${API_VERSION}/namespaces/${stack.namespace}/drplanexecutions?fieldValidation=Strict&dryRun=All`,
        body: {
          apiVersion: API_VERSION,
          kind: 'DRPlanExecution',
          metadata: { name: unique('strict') },
          spec: { planRef: 'fixed', operationType: 'Execute', rerun: 'Allowed', [field]: value },
        },
      });
      await expect(refused).rejects.toThrow(`unknown field "spec.${field}"`);
    }
  });

  it('prunes every field that belongs only to plans, workflows or actions [SEC4]', async () => {
    const own = ['planRef', 'operationType', 'revertExecutionRef', 'params', 'mode', 'runMode'];
    own.push('assumeDown', 'preempt', 'undoUnknown', 'continueExecutionRef', 'repeatActions');
    own.push('rerun', 'force', 'startDeadlineSeconds', 'ttlSecondsAfterFinished', 'requestedAt');
    own.push('skipActions', 'overwriteActions', 'reason', 'approval', 'previewOf', 'requireFence');
    own.push('allAttempts', 'inThisCluster', 'accept');
    const definition = async (kind: string) => {
      const text = await readFile(`deploy/crds/${GROUP}_${kind}.yaml`, 'utf8');
      const { spec } = parse(text) as { spec: { versions: { schema: { openAPIV3Schema: Schema } }[] } };
      return spec.versions[0]?.schema.openAPIV3Schema.properties?.spec ?? {};
    };
    const executions = await definition('drplanexecutions');
    expect(Object.keys(executions.properties ?? {}).sort()).toEqual([...own].sort());
    // Only parameter values may contain arbitrary fields.
    const { params: _, ...others } = executions.properties ?? {};
    expect(JSON.stringify(others)).not.toContain('preserve-unknown-fields');

    const foreign = [...fieldsOf(await definition('drplans')), ...fieldsOf(await definition('drworkflows'))];
    const names = [...new Set(foreign)].filter((name) => !own.includes(name));
    expect(names.length).toBeGreaterThan(80);
    for (const value of ['x', true, 7, { a: 'b' }, [{ name: 'a', value: 'b' }], null]) {
      const kept = await stack.kube.create<DRPlanExecution>(
        {
          apiVersion: API_VERSION,
          kind: 'DRPlanExecution',
          metadata: { name: unique('all'), namespace: withoutAdmission.namespace },
          spec: {
            ...Object.fromEntries(names.map((name) => [name, value])),
            planRef: 'fixed',
            operationType: 'Execute',
          },
        },
        { dryRun: true },
      );
      expect(kept.spec).toEqual({ planRef: 'fixed', operationType: 'Execute' });
    }
  });

  it('gets its finalizer, locks its plan, starts, and unlocks the plan before it reaches a terminal phase [S1.3] [S1.16] [S5.1] [S5.2] [S5.21]', async () => {
    await stack.simplePlan('sequence', [http('a', `${recorder.url}/sequence`)]);
    const executions = watch<DRPlanExecution>('DRPlanExecution');
    const plans = watch<DRPlan>('DRPlan');
    await new Promise((resolve) => setTimeout(resolve, 500));
    const execution = await stack.execute('sequence');
    const ended = await stack.ended(execution);
    await poll(
      () => Promise.resolve(executions.seen.at(-1)?.status?.phase),
      (phase) => phase === 'Succeeded',
    );
    await Promise.all([executions.stop(), plans.stop()]);

    const marked = executions.seen.find(({ metadata }) => metadata.finalizers !== undefined);
    expect(marked?.metadata).toMatchObject({
      finalizers: [FINALIZERS.execution],
      labels: { [LABELS.plan]: 'sequence' },
      annotations: { [ANNOTATIONS.admission]: expect.stringContaining('seal') },
    });
    expect(marked?.status?.temporal).toBeUndefined();
    const locked = plans.seen.find((plan) => plan.status?.currentExecution?.uid === execution.metadata.uid);
    const started = executions.seen.find((seen) => seen.status?.temporal !== undefined);
    const freed = plans.seen.find(
      (plan) => version(plan) > version(locked) && plan.status?.currentExecution === undefined,
    );
    const terminal = executions.seen.find((seen) => seen.status?.phase === 'Succeeded');
    const order = [marked, locked, started, freed, terminal].map(version);
    expect(order).toEqual([...order].sort((a, b) => a - b));
    expect(order.every((number) => number > 0)).toBe(true);
    expect(locked?.status?.executionHistory?.[0]).toMatchObject({
      uid: execution.metadata.uid,
      phase: 'Running',
    });
    await expectConsistentFinalStatus(stack, ended);
    // No other phase may appear, including the legacy phases `Validating` and `Canceled`.
    const phases = new Set(executions.seen.map((seen) => seen.status?.phase ?? ''));
    expect([...phases].filter((phase) => !['', 'Pending', 'Running', 'Succeeded'].includes(phase))).toEqual(
      [],
    );
  });

  it('passes a 1 MB parameter to its action without storing it in the history [S6.11] [S6.14]', async () => {
    const value = 'v'.repeat(1_000_000);
    await stack.simplePlan(
      'megabyte',
      [
        http('send', `${recorder.url}/megabyte`, {
          http: { url: `${recorder.url}/megabyte`, method: 'POST', body: '{"v": "{{ .params.v }}"}' },
        }),
        http('small', `${recorder.url}/small`),
      ],
      { workflow: { parameters: [{ name: 'v', required: true }] } },
    );
    const execution = await stack.execute('megabyte', { params: [{ name: 'v', value }] });
    const ended = await stack.ended(execution);
    expect(ended.status?.message).toBe('1 stage completed');
    const [request] = recorder.of('/megabyte');
    expect(request?.body.length).toBe(1_000_000 + '{"v": ""}'.length);
    const history = await historyText(stack.temporal, ended.status?.temporal?.workflowId ?? '');
    expect(history.length).toBeLessThan(200_000);
    expect(JSON.stringify(ended.status).length).toBeLessThan(20_000);
  });

  it('does not start if it exceeds 8 MiB, and reports how to fix that [S5.20]', async () => {
    const body = 'b'.repeat(1_000_000);
    const names = Array.from({ length: 9 }, (_, n) => `huge-${n}`);
    await Promise.all(
      names.map((name) =>
        withoutAdmission.workflow(name, {
          actions: [{ name: 'a', type: 'HTTP', http: { url: `${recorder.url}/huge`, method: 'POST', body } }],
        }),
      ),
    );
    await withoutAdmission.create({
      ...key('DRPlan', 'huge', withoutAdmission),
      metadata: { name: 'huge', namespace: withoutAdmission.namespace },
      spec: { stages: [{ name: 's', workflows: names.map((name) => ({ workflowRef: { name } })) }] },
    });
    const ended = await withoutAdmission.ended(await withoutAdmission.execute('huge'));
    expect(ended.status).toMatchObject({ phase: 'Failed' });
    expect(ended.status?.message).toMatch(/MiB.*8(\.0)? MiB.*split the plan/);
    expect(recorder.of('/huge')).toHaveLength(0);
    expect((await withoutAdmission.getPlan('huge')).status?.currentExecution).toBeUndefined();
    await Promise.all(
      names.map((name) => withoutAdmission.kube.delete(key('DRWorkflow', name, withoutAdmission))),
    );
  });

  it('emits Events for every outcome [S5.22] [S5.28]', async () => {
    await stack.simplePlan(
      'told',
      [
        http('slow', `${recorder.url}/told-slow?delay={{ .params.delay }}`, { accept: ['NoRollback'] }),
        http('a', `${recorder.url}/told?status={{ .params.status }}`, {
          rollback: {
            http: { url: `${recorder.url}/told-undo?fail=1`, method: 'POST' },
            retryPolicy: { limit: 0 },
          },
        }),
      ],
      { workflow: { parameters: [...status, { name: 'delay', default: 0 }] } },
    );
    const failed = await stack.ended(await stack.execute('told', rerunWithStatus(400)));
    const cancelled = await stack.execute('told', {
      params: [{ name: 'delay', value: 20_000 }],
    });
    await stack.until(cancelled, (now) => actionAt(now, 0, 0, 0)?.phase === 'Running');
    await stack.kube.patch(
      key('DRPlanExecution', cancelled.metadata.name),
      { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
      { kind: 'merge' },
    );
    await stack.ended(cancelled);
    const good = await stack.ended(await stack.execute('told', rerunWithStatus(200)));
    const partial = await stack.ended(await stack.revert(good));
    expect(partial.status).toMatchObject({ phase: 'Failed', reason: 'UndoFailed' });
    const undone = await stack.ended(await stack.revert(good));
    expect(undone.status?.phase).toBe('Succeeded');

    const expected = new Map([
      [failed, ['ActionFailed', 'ExecutionFailed', 'ExecutionStarted']],
      [cancelled, ['ActionFailed', 'ExecutionCancelled', 'ExecutionStarted']],
      [good, ['ExecutionStarted', 'ExecutionSucceeded']],
      [partial, ['ActionFailed', 'RevertFailed', 'RevertStarted']],
      // It also reverts the earlier attempts.
      [undone, ['NestedExecutionCreated', 'RevertStarted', 'RevertSucceeded']],
    ]);
    const reasons = async (): Promise<string[][]> => {
      const { items } = await stack.kube.list<{ regarding?: { name?: string }; reason?: string }>(
        { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
        { namespace: stack.namespace },
      );
      return [...expected.keys()].map(({ metadata }) => [
        ...new Set(
          items.filter(({ regarding }) => regarding?.name === metadata.name).map(({ reason = '' }) => reason),
        ),
      ]);
    };
    const all = await poll(reasons, (now) =>
      [...expected.values()].every((wanted, n) => wanted.every((reason) => now[n]?.includes(reason))),
    );
    expect(all.map((found) => found.sort())).toEqual([...expected.values()]);
    // The plan's history has the time at which the last revert went on to the earlier attempt, not that of its end.
    for (const one of [failed, await stack.get(cancelled), partial])
      await expectConsistentFinalStatus(stack, one);
  });

  it('has the finalizer of bcs-drplan-controller removed when it is reconciled [S1.11]', async () => {
    await withoutAdmission.simplePlan('legacy', [http('a', `${recorder.url}/legacy`)]);
    const create = (name: string) =>
      withoutAdmission.create<DRPlanExecution>({
        ...key('DRPlanExecution', name, withoutAdmission),
        metadata: { name, namespace: withoutAdmission.namespace, finalizers: [FINALIZERS.legacyExecution] },
        spec: { planRef: 'legacy', operationType: 'Execute' },
      });
    const ended = await withoutAdmission.ended(await create('met'));
    expect(ended.status?.phase).toBe('Succeeded');
    await poll(
      () => withoutAdmission.get(ended),
      ({ metadata }) => metadata.finalizers === undefined,
    );
    // An execution that bcs-drplan-controller finished without removing its finalizer.
    await create('old');
    await withoutAdmission.ended({ ...ended, metadata: { ...ended.metadata, name: 'old' } });
    await withoutAdmission.kube.patch(
      key('DRPlanExecution', 'old', withoutAdmission),
      { metadata: { finalizers: [FINALIZERS.legacyExecution] } },
      { kind: 'merge' },
    );
    await withoutAdmission.kube.delete(key('DRPlanExecution', 'old', withoutAdmission));
    await poll(
      () => withoutAdmission.kube.get(key('DRPlanExecution', 'old', withoutAdmission)),
      (found) => found === undefined,
    );
  });

  it('follows a Temporal reset: its stage ends first, then restarts with the same idempotency keys [S5.43]', async () => {
    await stack.simplePlan('reset', [
      http('one', `${recorder.url}/reset-one`),
      http('two', `${recorder.url}/reset-two?delay=6000`, { interruptible: false }),
      http('three', `${recorder.url}/reset-three`),
    ]);
    const execution = await stack.execute('reset');
    const running = await stack.until(execution, (now) => actionAt(now, 0, 0, 1)?.phase === 'Running');
    const { workflowId = '', runId = '' } = running.status?.temporal ?? {};
    const { events } = await stack.temporal.workflow.getHandle(workflowId).fetchHistory();
    const first = events?.find((event) => event.workflowTaskCompletedEventAttributes);
    await stack.temporal.workflowService.resetWorkflowExecution({
      namespace: servers.temporalNamespace,
      workflowExecution: { workflowId, runId },
      workflowTaskFinishEventId: first?.eventId ?? null,
      reason: 'test',
      requestId: unique('reset'),
    });
    const ended = await stack.ended(execution, 80_000);
    const now = await stack.temporal.workflow.getHandle(workflowId).describe();
    expect(now.runId).not.toBe(runId);
    expect(ended.status).toMatchObject({ phase: 'Succeeded', temporal: { workflowId, runId: now.runId } });
    await expectConsistentFinalStatus(stack, ended);
    for (const path of ['/reset-one', '/reset-two', '/reset-three']) expect(recorder.effects(path)).toBe(1);
    // The non-interruptible action finished before it was restarted.
    expect(recorder.of('/reset-two')).toHaveLength(2);
  });
});

describe('a plan', () => {
  it('keeps its last ten executions, newest first, and the last success, through deletions and edits [S1.17] [S5.23] [S5.26]', async () => {
    await stack.simplePlan('ten', [http('a', `${recorder.url}/ten?status={{ .params.status }}`)], {
      workflow: { parameters: status },
    });
    const ended: DRPlanExecution[] = [];
    for (let n = 0; n < 12; n += 1) {
      const last = await stack.ended(await stack.execute('ten', rerunWithStatus(n === 11 ? 400 : 200)));
      ended.push(last);
    }
    const newest = [...ended].reverse().slice(0, 10);
    const history = async () => (await stack.getPlan('ten')).status?.executionHistory;
    expect(await history()).toMatchObject(
      newest.map(({ metadata, status: { phase, completionTime } = {} }) => ({
        name: metadata.name,
        namespace: stack.namespace,
        uid: metadata.uid,
        operationType: 'Execute',
        phase,
        startTime: expect.any(String),
        completionTime,
      })),
    );
    // The twelfth failed: the last success is the eleventh.
    const plan = await stack.getPlan('ten');
    expect(plan.status).toMatchObject({
      phase: 'Executed',
      lastExecutionRef: ended[10]?.metadata.name,
      lastExecutionTime: ended[10]?.status?.completionTime,
    });
    // Otherwise copies of the runs would take their places.
    const force = { metadata: { annotations: { [ANNOTATIONS.forceDelete]: 'true' } } };
    for (const { metadata } of ended) {
      await stack.kube.patch(key('DRPlanExecution', metadata.name), force, { kind: 'merge' });
      await stack.kube.delete(key('DRPlanExecution', metadata.name));
    }
    await poll(
      () =>
        stack.kube.list<DRPlanExecution>(
          { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
          { namespace: stack.namespace },
        ),
      ({ items }) => items.every(({ spec }) => spec.planRef !== 'ten'),
    );
    expect((await history())?.map(({ uid }) => uid)).toEqual(newest.map(({ metadata }) => metadata.uid));
    // An execution that reuses a name gets its own history entry.
    const name = newest[1]?.metadata.name ?? '';
    const twin = await stack.ended(await stack.execute('ten', rerunWithStatus(200), name));
    expect((await history())?.filter((entry) => entry.name === name).map(({ uid }) => uid)).toEqual([
      twin.metadata.uid,
      newest[1]?.metadata.uid,
    ]);

    await stack.kube.patch(key('DRPlan', 'ten'), { spec: { description: 'edited' } }, { kind: 'merge' });
    const edited = await poll(
      () => stack.getPlan('ten'),
      (now) => now.status?.observedGeneration === now.metadata.generation,
    );
    expect(edited.status).toMatchObject({ phase: 'Executed', lastExecutionRef: name });
  });

  it('uses workflows from its own namespace by default, and is labeled with its workflow if it has only one [S1.15] [S1.16]', async () => {
    for (const where of [stack, withoutAdmission]) {
      await where.workflow('shared', {
        actions: [http('a', `${recorder.url}/shared-${where === stack ? 'own' : 'other'}`)],
      });
    }
    const use = (namespace?: string) => ({
      workflowRef: { name: 'shared', ...(namespace && { namespace }) },
    });
    await stack.plan('own', { stages: [{ name: 's', workflows: [use()] }] });
    await stack.plan('both', {
      stages: [
        { name: 's', workflows: [use(withoutAdmission.namespace)] },
        { name: 't', workflows: [use()] },
      ],
    });
    await stack.ended(await stack.execute('own'));
    expect(
      recorder.requests.filter(({ path }) => path.startsWith('/shared-')).map(({ path }) => path),
    ).toEqual(['/shared-own']);
    expect((await stack.getPlan('own')).metadata.labels).toMatchObject({ [LABELS.workflow]: 'shared' });
    const ended = await stack.ended(await stack.execute('both'));
    expect(ended.status?.phase).toBe('Succeeded');
    expect(recorder.of('/shared-other')).toHaveLength(1);
  });

  it('reports Ready with observedGeneration, and updates lastTransitionTime only when the status changes [S1.10]', async () => {
    const plan = await stack.simplePlan('ready', [http('a', `${recorder.url}/ready`)]);
    const ready = condition(plan, 'Ready');
    expect(ready).toMatchObject({ status: 'True', reason: 'Valid', observedGeneration: 1 });
    expect(plan.metadata.finalizers ?? []).toEqual([]);
    const workflow = await stack.kube.get<DRPlan>(key('DRWorkflow', 'ready'));
    expect(workflow).toMatchObject({ status: { phase: 'Ready' } });
    expect(workflow?.metadata.finalizers ?? []).toEqual([]);
    await new Promise((resolve) => setTimeout(resolve, 1100));
    await stack.kube.patch(key('DRPlan', 'ready'), { spec: { description: 'x' } }, { kind: 'merge' });
    const edited = await poll(
      () => stack.getPlan('ready'),
      (now) => now.status?.observedGeneration === 2,
    );
    const { lastTransitionTime } = condition(edited, 'Ready') as unknown as { lastTransitionTime: string };
    expect(lastTransitionTime).toBe((ready as unknown as { lastTransitionTime: string }).lastTransitionTime);
  });
});

describe('executor Argo', () => {
  it('warns and still runs natively [S1.14]', async () => {
    await stack.simplePlan('argo', [http('a', `${recorder.url}/argo`)], {
      workflow: {
        executor: {
          type: 'Argo',
          argoOptions: { namespace: 'argo', ttlStrategy: { secondsAfterSuccess: 5 } },
        },
      },
    });
    expect((await stack.ended(await stack.execute('argo'))).status?.phase).toBe('Succeeded');
    expect(recorder.of('/argo')).toHaveLength(1);
  });
});
