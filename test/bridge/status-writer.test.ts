import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../api/plan/types.js';
import { createStatusWriter } from '../../crd-bridge/core/status/writer.js';
import type { StatusWriter } from '../../crd-bridge/core/status/writer.js';
import { createInformer } from '../../kube/informer.js';
import { openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('writer', { admission: 'disabled' });
});
afterAll(() => stack.close());

/** A writer whose cache has no watch, and is therefore as stale as possible. */
function staleWriter(): {
  writer: StatusWriter;
  plans: ReturnType<typeof createInformer<DRPlan>>;
  results: string[];
  warnings: object[];
} {
  const results: string[] = [];
  const warnings: object[] = [];
  return {
    writer: createStatusWriter(stack.kube, ({ result }) => results.push(result), {
      warn: (fields) => warnings.push(fields),
    }),
    plans: createInformer<DRPlan>({ kube: stack.kube, apiVersion: API_VERSION, kind: 'DRPlan' }),
    results,
    warnings,
  };
}

// The plan's workflow does not exist, so the bridge validates the plan once and then leaves it alone. Wait for that
// write, or it could land between a test's read and write.
const createPlan = async (name: string): Promise<DRPlan> => {
  await stack.create({
    apiVersion: API_VERSION,
    kind: 'DRPlan',
    metadata: { name, namespace: stack.namespace },
    spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'none' } }] }] },
  });
  await poll(
    () => stack.getPlan(name),
    (plan) => plan.status?.phase !== undefined,
  );
  for (;;) {
    const before = await stack.getPlan(name);
    await new Promise((resolve) => setTimeout(resolve, 500));
    const after = await stack.getPlan(name);
    if (after.metadata.resourceVersion === before.metadata.resourceVersion) return after;
  }
};
const refOf = (plan: DRPlan) => ({
  namespace: stack.namespace,
  name: plan.metadata.name,
  uid: plan.metadata.uid,
});

it('loses no write despite a stale cache and concurrent writers [S5.25]', async () => {
  const plan = await createPlan('counter');
  const sides = [staleWriter(), staleWriter()];
  for (const { plans } of sides) plans.learn(plan);
  const count = (status: DRPlanStatus | undefined): number => Number(status?.lastExecutionRef ?? 0);
  await Promise.all(
    sides.map(async ({ writer, plans }) => {
      // A writer gives up after eight conflicts, which its stale cache and the other's writes must not add up to.
      for (let n = 0; n < 6; n += 1) {
        await writer.status(plans, refOf(plan), ({ status }) => ({
          ...status,
          lastExecutionRef: String(count(status) + 1),
        }));
      }
    }),
  );
  expect(count((await stack.getPlan('counter')).status)).toBe(12);
  expect(sides.flatMap(({ results }) => results)).toContain('conflict');
});

it('keeps the whole status if another writer has removed the same field first [S6.7]', async () => {
  const plan = await createPlan('removed');
  const { writer, plans, results } = staleWriter();
  await writer.status(plans, refOf(plan), ({ status }) => ({
    ...status,
    lastExecutionTime: '2026-01-01T00:00:00Z',
  }));
  const append = (text: string) =>
    writer.status(
      plans,
      refOf(plan),
      ({ status }) => ({
        ...status,
        lastExecutionTime: undefined,
        lastExecutionRef: `${status?.lastExecutionRef ?? ''}${text}`,
      }),
      { smaller: (status) => ({ ...status, lastExecutionRef: 'reduced' }) },
    );
  const stale = plans.get(stack.namespace, 'removed');
  await append('a');
  // The cache catches up while the patch is under way.
  vi.spyOn(plans, 'get').mockReturnValueOnce(stale);
  await append('b');
  expect((await stack.getPlan('removed')).status?.lastExecutionRef).toBe('ab');
  expect(results).toEqual(['ok', 'ok', 'conflict', 'ok']);
});

it('writes metadata if another writer has removed the list that its patch changes [S5.25]', async () => {
  const plan = await createPlan('finalized');
  const [slow, fast] = [staleWriter(), staleWriter()];
  await slow.writer.metadata(slow.plans, refOf(plan), () => ({ finalizers: ['example.com/a'] }));
  await fast.writer.metadata(fast.plans, refOf(plan), () => ({ finalizers: [] }));
  await slow.writer.metadata(slow.plans, refOf(plan), ({ metadata: { finalizers = [] } }) => ({
    finalizers: finalizers.map((name) => name.replace('example.com/a', 'example.com/b')),
    labels: { written: 'yes' },
  }));
  const { labels, finalizers = [] } = (await stack.getPlan('finalized')).metadata;
  expect(labels).toMatchObject({ written: 'yes' });
  expect(finalizers).not.toContain('example.com/b');
});

it('writes nothing if the status is unchanged or the name belongs to a different object [S5.25]', async () => {
  const plan = await createPlan('quiet');
  const { writer, plans, results } = staleWriter();
  expect(await writer.status(plans, refOf(plan), ({ status }) => ({ ...status }))).toMatchObject({
    kind: 'unchanged',
  });
  expect(results).toEqual([]);
  expect(
    await writer.status(plans, { ...refOf(plan), uid: 'another' }, () => ({ lastExecutionRef: 'x' })),
  ).toEqual({ kind: 'gone' });
  expect(await writer.status(plans, { ...refOf(plan), name: 'missing' }, () => ({}))).toEqual({
    kind: 'gone',
  });
});

it('reports a patch that does not apply to the current version as invalid', async () => {
  const plan = await createPlan('inapplicable');
  const operations = [
    { op: 'replace', path: '/metadata/resourceVersion', value: plan.metadata.resourceVersion },
    { op: 'remove', path: '/spec/description' },
  ];
  const key = { apiVersion: API_VERSION, kind: 'DRPlan', ...refOf(plan) };
  await expect(stack.kube.patch(key, operations, { kind: 'json' })).rejects.toMatchObject({ code: 422 });
});

it.each([
  { code: 413, message: 'x'.repeat(4 * 1024 * 1024) },
  { code: 422, message: 1 },
])('writes the smaller status after a $code, and logs why [S6.7]', async ({ code, message }) => {
  const execution = await stack.ended(await stack.execute('nowhere'));
  const { writer, warnings } = staleWriter();
  const executions = createInformer<DRPlanExecution>({
    kube: stack.kube,
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
  });
  const result = await writer.status(
    executions,
    { namespace: stack.namespace, name: execution.metadata.name, uid: execution.metadata.uid },
    ({ status }) => ({ ...status, message }),
    { smaller: (status) => ({ ...status, message: 'too large to store' }) },
  );
  expect(result.kind).toBe('written');
  expect(warnings).toMatchObject([{ err: { code }, object: { name: execution.metadata.name } }]);
  expect((await stack.get(execution)).status).toMatchObject({
    phase: 'Failed',
    reason: 'PlanNotFound',
    message: 'too large to store',
  });
});
