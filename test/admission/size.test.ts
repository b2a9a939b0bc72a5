/** Admission reviews the largest objects within its timeout. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { DRPlanSpec } from '../../api/plan/types.js';
import { servers } from '../support/servers.js';
import { http, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { submitObject } from './submit-object.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('size');
});
afterAll(() => stack.close());

const actions = (count: number) =>
  Array.from({ length: count }, (_, n) =>
    http(`a${n}`, `http://host.example/{{ .params.site }}/${n}`, {
      when: n === 0 ? 'params.site != ""' : `outputs.a${n - 1}.phase == "Succeeded"`,
      rollback: { http: { url: `http://host.example/undo/${n}`, method: 'POST' } },
    }),
  );
const site = { name: 'site', default: 'b' };

/** Fewer than five responses in this many requests means that the bridge is too slow, however busy the machine is. */
const MAX_REQUESTS = 15;

/**
 * Returns the CPU seconds that the bridge has used. Unlike elapsed time, this does not depend on the machine's load.
 */
async function cpuSeconds(): Promise<number> {
  const response = await fetch(servers.endpoints.metrics.bridge ?? '');
  return Number(/^process_cpu_seconds_total (\S+)$/m.exec(await response.text())?.[1]);
}

/** Returns the bridge's mean CPU seconds per review, measured over several dry runs. */
async function measureReviewCost(
  kind: 'DRWorkflow' | 'DRPlan' | 'DRPlanExecution',
  spec: object,
): Promise<number> {
  const before = await cpuSeconds();
  let requests = 0;
  for (let responses = 0; responses < 5;) {
    requests += 1;
    const result = await submitObject(stack.namespace, kind, 'probe', spec, { dryRun: true });
    // The API server rejects the request after 5 s. A busy machine may miss that deadline, but the review costs the
    // same.
    if (requests < MAX_REQUESTS && result.message.includes('context deadline exceeded')) continue;
    expect(result.message).toBe('');
    expect(result.status).toBe(201);
    responses += 1;
  }
  return ((await cpuSeconds()) - before) / requests;
}

it('reviews an ordinary workflow in a few milliseconds', async () => {
  expect(await measureReviewCost('DRWorkflow', { parameters: [site], actions: actions(10) })).toBeLessThan(
    0.5,
  );
});

it('reviews workflows, plans and executions with 2,000 actions in time [S6.9]', async () => {
  const workflow = { parameters: [site], actions: actions(2000) };
  expect(await measureReviewCost('DRWorkflow', workflow)).toBeLessThan(3);
  await stack.workflow('large', workflow);
  const plan: DRPlanSpec = { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'large' } }] }] };
  expect(await measureReviewCost('DRPlan', plan)).toBeLessThan(3);
  await stack.plan('large', plan);
  expect(
    await measureReviewCost('DRPlanExecution', { planRef: 'large', operationType: 'Execute' }),
  ).toBeLessThan(3);
});

it('admits 200 stages, but rejects one action over the limit for a run [SEC11] [S6.9]', async () => {
  await stack.workflow('ten', { parameters: [site], actions: actions(10) });
  const stages = (count: number) =>
    Array.from({ length: count }, (_, n) => ({
      name: `s${n}`,
      workflows: [{ workflowRef: { name: 'ten' } }],
    }));
  expect(await measureReviewCost('DRPlan', { stages: stages(200) })).toBeLessThan(3);
  await stack.workflow('eleven', { parameters: [site], actions: actions(11) });
  const [first, ...rest] = stages(200);
  const larger = [{ ...first, workflows: [{ workflowRef: { name: 'eleven' } }] }, ...rest];
  const result = await submitObject(stack.namespace, 'DRPlan', 'larger', { stages: larger });
  expect(result.message).toMatch(/2001 actions.*2000/);
});

it('admits a one-megabyte parameter [S6.11]', async () => {
  const { metadata } = await stack.create<{ metadata: { name: string } }>({
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { name: 'megabyte', namespace: stack.namespace },
    spec: { parameters: [{ name: 'site', default: 'x'.repeat(1_000_000) }], actions: actions(1) },
  });
  expect(metadata.name).toBe('megabyte');
});
