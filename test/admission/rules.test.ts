/** What admission rejects, accepts and warns about, as seen through the API server. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { Kind } from '../../api/core/group.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../api/plan/types.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { submitObject } from './submit-object.js';
import type { SubmitResult } from './submit-object.js';

let stack: Stack;
let unreviewed: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, unreviewed, recorder] = await Promise.all([
    openStack('rules'),
    openStack('rules-unreviewed', { admission: 'disabled' }),
    startRecorder(),
  ]);
});
afterAll(async () => {
  await recorder.close();
  await Promise.all([stack.close(), unreviewed.close()]);
});

const send = (
  kind: Kind,
  spec: unknown,
  options?: { metadata?: object; name?: string },
): Promise<SubmitResult> => submitObject(stack.namespace, kind, options?.name ?? unique('x'), spec, options);
const use = (name: string, more: object = {}) => ({
  name: 's',
  workflows: [{ workflowRef: { name }, ...more }],
});
const key = (kind: Kind, name: string) => ({
  apiVersion: API_VERSION,
  kind,
  namespace: stack.namespace,
  name,
});
const expectRejected = (response: SubmitResult, status: number, message: RegExp): void => {
  expect(response.message).toMatch(message);
  // The CRD schema may reject an object before the webhook sees it.
  expect(response.message).toMatch(/denied the request|is invalid/);
  expect(response.status).toBe(status);
};

/** Returns the number of admission reviews that the bridge has handled for a kind. */
async function countReviews(kind: Kind): Promise<number> {
  const page = await (await fetch(servers.endpoints.metrics.bridge ?? '')).text();
  const counts = page.matchAll(/^drover_bridge_admission_seconds_count\{(.*)\} (\d+)$/gm);
  return [...counts].reduce(
    (sum, [, labels, n]) => sum + (labels?.includes(`kind="${kind}"`) ? Number(n) : 0),
    0,
  );
}

describe('a workflow', () => {
  const manifest = (text: string, operation = 'Create') => ({
    actions: [{ name: 'a', type: 'KubernetesResource', resource: { operation, manifest: text } }],
  });

  it('is rejected with each invalid field, its value and the allowed values, also as machine-readable causes [S1.9]', async () => {
    const response = await send('DRWorkflow', {
      failurePolicy: 'Continue',
      actions: [
        http('a', 'http://x/', { hookType: 'Magic' }),
        http('a', 'http://x/', { totalTimeout: '0s' }),
      ],
    });
    expectRejected(response, 422, /spec\.actions\[0\]\.hookType: is "Magic"; must be one of pre-install, /);
    expect(response.message).toMatch(/spec\.actions\[1\]\.totalTimeout: is "0s"; must be a duration/);
    const fields = response.causes.map(({ field }) => field);
    expect(fields).toEqual(
      expect.arrayContaining(['spec.actions[0].hookType', 'spec.actions[1].totalTimeout']),
    );
  });

  it.each<[string, object, RegExp]>([
    ['a manifest that is not YAML', manifest('kind: {'), /resource\.manifest/],
    [
      'a Patch that has no rollback',
      {
        actions: [
          {
            name: 'a',
            type: 'Globalization',
            globalization: { name: 'g', operation: 'Patch', spec: { priority: 1 } },
          },
        ],
      },
      /rollback/,
    ],
    [
      'a rollback of an unknown type',
      { actions: [http('a', 'http://x/', { rollback: { type: 'Magic' } })] },
      /rollback\.type.*Magic/,
    ],
    [
      'an output of a later action',
      { actions: [http('a', 'http://x/{{ .outputs.b.phase }}'), http('b', 'http://x/')] },
      /"b"/,
    ],
    ['an unknown hook type', { actions: [http('a', 'http://x/', { hookType: 'pre-flight' })] }, /hookType/],
  ])('with %s is rejected [S1.9] [S3.53]', async (_, spec, message) => {
    expectRejected(await send('DRWorkflow', spec), 422, message);
  });

  it('is admitted with a warning if it is valid but risky', async () => {
    const response = await send('DRWorkflow', {
      executor: { type: 'Argo' },
      actions: [http('a', 'http://x/{{ .params.site }}')],
    });
    expect(response.status).toBe(201);
    expect(response.warnings).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/spec\.executor\.type: is Argo.*natively/),
        expect.stringMatching(/spec\.actions\[0\]\.http.*"site".*does not declare/),
      ]),
    );
  });

  it('is validated when its spec changes, but not when only its metadata does', async () => {
    const { metadata } = await unreviewed.workflow('odd', {
      actions: [http('a', 'http://x/', { hookType: 'Magic' })],
    });
    await unreviewed.kube.patch(
      { apiVersion: 'v1', kind: 'Namespace', name: unreviewed.namespace },
      { metadata: { labels: null } },
      { kind: 'merge' },
    );
    const odd = { ...key('DRWorkflow', metadata.name), namespace: unreviewed.namespace };
    const change = (hookType?: string) =>
      unreviewed.kube.patch<DRWorkflow>(
        odd,
        { spec: { actions: [http('a', 'http://x/', hookType === undefined ? {} : { hookType })] } },
        { kind: 'merge' },
      );
    const answer = await poll(
      () =>
        change(`Magic${unique('')}`).then(
          () => 'admitted',
          (error: unknown) => String(error),
        ),
      (text) => text.includes('denied the request'),
    );
    expect(answer).toContain('hookType');
    const labels = { a: 'b' };
    const labelled = await unreviewed.kube.patch<DRWorkflow>(
      odd,
      { metadata: { labels } },
      { kind: 'merge' },
    );
    // A change may have been admitted before the webhook covered the namespace.
    const actions = [{ hookType: expect.stringMatching(/^Magic/) }];
    expect(labelled).toMatchObject({ metadata: { labels }, spec: { actions } });
    expect((await change()).spec.actions?.[0]).not.toHaveProperty('hookType');
  });

  it('gets a warning about the plans that a valid change makes invalid', async () => {
    const name = unique('used');
    await stack.simplePlan(name, [http('a', 'http://x/{{ .params.site }}')], {
      plan: { globalParams: [{ name: 'site', value: 'b' }] },
    });
    const change = async (): Promise<SubmitResult> => {
      const found = await stack.kube.get<DRWorkflow>(key('DRWorkflow', name));
      return send(
        'DRWorkflow',
        {
          parameters: [{ name: 'site', type: 'number' }],
          actions: [http('a', 'http://x/{{ .params.site }}')],
        },
        { name, metadata: { resourceVersion: found?.metadata.resourceVersion } },
      );
    };
    // Retry on conflict, because the bridge may write the status between the read and the update.
    const response = await poll(change, ({ status }) => status !== 409);
    expect(response.status).toBe(200);
    expect(response.warnings.join()).toMatch(
      new RegExp(`makes DRPlan "${stack.namespace}/${name}" Invalid.*number`),
    );
  });
});

describe('a plan', () => {
  beforeAll(async () => {
    await stack.workflow('ok', { actions: [http('a', `${recorder.url}/ok`)] });
    await stack.workflow('typed', {
      parameters: [{ name: 'count', type: 'number' }],
      actions: [http('a', 'http://x/{{ .params.count }}')],
    });
  });

  it.each<[string, object, RegExp]>([
    ['duplicate stage names', { stages: [use('ok'), use('ok')] }, /stages\[1\]\.name.*"s"/],
    ['a cycle', { stages: [{ ...use('ok'), dependsOn: ['s'] }] }, /dependsOn/],
    [
      'a value of the wrong type',
      { stages: [use('typed', { params: [{ name: 'count', value: 'many' }] })] },
      /spec\.stages\[0\]\.workflows\[0\]\.params\[0\].*"many".*number/s,
    ],
  ])('with %s is rejected [S4.3]', async (_, spec, message) => {
    expectRejected(await send('DRPlan', spec), 422, message);
  });

  it('is admitted with a warning if its workflow or a required parameter is missing', async () => {
    const early = await send('DRPlan', { stages: [use('nowhere')] });
    expect(early.status).toBe(201);
    expect(early.warnings.join()).toMatch(/workflowRef: DRWorkflow ".*\/nowhere" does not exist/);
    await stack.workflow('asks', {
      parameters: [{ name: 'site', required: true }],
      actions: [http('a', 'http://x/{{ .params.site }}')],
    });
    const open = await send('DRPlan', { stages: [use('asks')] });
    expect(open.status).toBe(201);
    expect(open.warnings.join()).toMatch(/"site" is required/);
  });

  it('can be changed while it runs, with a warning about when the change applies [S5.3]', async () => {
    const name = unique('live');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}?held`)]);
    const execution = await stack.execute(name);
    await stack.until(execution, (now) => now.status?.phase === 'Running');
    const plan = await stack.getPlan(name);
    const response = await send(
      'DRPlan',
      { ...plan.spec, description: 'new' },
      { name, metadata: { resourceVersion: plan.metadata.resourceVersion } },
    );
    expect(response).toMatchObject({
      status: 200,
      warnings: [expect.stringContaining(`"${execution.metadata.name}" continues with the plan as it was`)],
    });
    recorder.release(`/${name}`);
    await stack.ended(execution);
  });
});

describe('an execution', () => {
  const execute = (planRef: string, more: object = {}, metadata?: object): Promise<SubmitResult> =>
    send(
      'DRPlanExecution',
      { planRef, operationType: 'Execute', ...more },
      { ...(metadata && { metadata }) },
    );
  const revert = (planRef: string, revertExecutionRef: string): Promise<SubmitResult> =>
    send('DRPlanExecution', { planRef, operationType: 'Revert', revertExecutionRef });

  it('requires an existing, valid plan', async () => {
    expectRejected(await execute('nowhere'), 403, /no DRPlan "nowhere"/);
    const name = unique('invalid');
    await send('DRPlan', { stages: [use('absent')] }, { name });
    expectRejected(await execute(name), 403, /is Invalid \(WorkflowNotFound\).*absent/);
  });

  it('requires a plan that is not in use, and that is Ready or may be rerun', async () => {
    const name = unique('busy');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}?held`)]);
    const first = await stack.execute(name);
    await stack.until(first, (now) => now.status?.phase === 'Running');
    expectRejected(await execute(name), 403, new RegExp(`in use: execution "${first.metadata.name}"`));
    expectRejected(await revert(name, first.metadata.name), 403, /in use|is Running/);
    recorder.release(`/${name}`);
    await stack.ended(first);
    expectRejected(await execute(name), 403, /was executed by .*rerun: Allowed/);
    expect((await execute(name, { rerun: 'Allowed' })).status).toBe(201);
  });

  it('can revert only a finished Execute of the same plan that has not been reverted yet', async () => {
    const [name, other] = [unique('back'), unique('other')];
    for (const plan of [name, other]) {
      await stack.simplePlan(plan, [
        http('a', `${recorder.url}/${plan}`, {
          rollback: { http: { url: `${recorder.url}/undo`, method: 'POST' } },
        }),
      ]);
    }
    expectRejected(await revert(name, 'nowhere'), 403, /no DRPlanExecution "nowhere"/);
    const first = await stack.ended(await stack.execute(name));
    expectRejected(await revert(other, first.metadata.name), 403, new RegExp(`ran plan "${name}"`));
    const undone = await stack.ended(await stack.revert(first));
    expect(undone.status?.phase).toBe('Succeeded');
    expectRejected(await revert(name, first.metadata.name), 403, /was already reverted by/);
    expectRejected(await revert(name, undone.metadata.name), 403, /only an Execute can be reverted/);
  });

  it('must supply the missing parameters [S2.2]', async () => {
    const name = unique('params');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}/{{ .params.count }}`)], {
      workflow: { parameters: [{ name: 'count', type: 'number', required: true }] },
    });
    expectRejected(await execute(name), 422, /"count" is required/);
    expectRejected(
      await execute(name, { params: [{ name: 'count', value: 'x' }] }),
      422,
      /count.*"x".*number/s,
    );
    expect((await execute(name, { params: [{ name: 'count', value: 2 }] })).status).toBe(201);
  });

  it('that is a copy or reuses a name is admitted for the record, but does not start [S5.11] [S5.12]', async () => {
    const name = unique('copy');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}`)]);
    const copy = unique('copied');
    const spec = { planRef: name, operationType: 'Execute' };
    const response = await send('DRPlanExecution', spec, {
      name: copy,
      metadata: { annotations: { [ANNOTATIONS.stamp]: 'another' } },
    });
    expect(response).toMatchObject({
      status: 201,
      warnings: [expect.stringContaining('copy of an execution')],
    });
    const ended = await stack.ended({ metadata: { name: copy }, spec } as DRPlanExecution);
    expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'RestoredCopy' });
    expect(recorder.of(`/${name}`)).toHaveLength(0);
  });

  it('is limited to a start deadline of seven days, but still starts if it was stored with a longer one [S5.10]', async () => {
    const name = unique('patient');
    const years = { startDeadlineSeconds: 63_072_000 };
    const refused = /spec\.startDeadlineSeconds: is 63072000; must be at most 604800 \(7 days\)/;
    expectRejected(await execute(name, years), 422, refused);
    const earlier = await openStack('rules-earlier', { admission: 'disabled' });
    try {
      await earlier.simplePlan(name, [http('a', `${recorder.url}/${name}`)]);
      const ended = await earlier.ended(await earlier.execute(name, years));
      expect(ended.status?.phase).toBe('Succeeded');
    } finally {
      await earlier.close();
    }
  });

  it('has an immutable spec, but can be labeled [S5.57]', async () => {
    const name = unique('fixed');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}`)]);
    const { metadata } = await stack.ended(await stack.execute(name));
    const patch = (body: object) =>
      stack.kube.patch(key('DRPlanExecution', metadata.name), body, { kind: 'merge' });
    await expect(patch({ spec: { runMode: 'Drill' } })).rejects.toThrow(/cannot be changed/);
    const labels = { a: 'b' };
    expect(await patch({ metadata: { labels } })).toMatchObject({ metadata: { labels } });
  });

  it('is admitted immediately after its plan and workflow are created', async () => {
    for (let n = 0; n < 5; n += 1) {
      const name = unique('at-once');
      await send('DRPlan', { stages: [use(name)] }, { name });
      await stack.workflow(name, { actions: [http('a', `${recorder.url}/${name}`)] });
      const execution = await stack.execute(name);
      expect((await stack.ended(execution)).status?.phase).toBe('Succeeded');
    }
  });
});

it('does not review status updates', async () => {
  const plan = await stack.kube.create<DRPlan>({
    ...key('DRPlan', 'status'),
    metadata: { name: 'status', namespace: stack.namespace },
    spec: { stages: [use('nowhere')] },
  });
  await poll(
    () => stack.getPlan('status'),
    (now) => condition(now, 'Ready')?.status === 'False',
  );
  const before = await countReviews('DRPlan');
  const change = (body: object, subresource?: 'status') =>
    stack.kube.patch<DRPlan>(key('DRPlan', plan.metadata.name), body, {
      kind: 'merge',
      ...(subresource !== undefined && { subresource }),
    });
  const written = await change({ status: { lastExecutionRef: 'x' } }, 'status');
  expect(written.status?.lastExecutionRef).toBe('x');
  expect(await countReviews('DRPlan')).toBe(before);
  await change({ spec: { description: 'changed' } });
  await expect.poll(() => countReviews('DRPlan')).toBeGreaterThan(before);
});
