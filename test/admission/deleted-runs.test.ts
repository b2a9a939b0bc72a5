/** Runs that are deleted while they are in effect, with a real garbage collector. Results are read from the targets. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { drover } from '../support/drover.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('deleted-runs');
});
afterAll(() => stack.close());

const EXECUTION = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
const named = (name: string, type = EXECUTION) => ({ ...type, namespace: stack.namespace, name });
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const hostOf = async (name: string) => String((await stack.kube.get(named(name, MAP))).data.host);
const point = (name: string, host: string) => ({
  name: `to-${host}`,
  type: 'KubernetesResource',
  resource: { operation: 'Apply', manifest: JSON.stringify({ ...MAP, metadata: { name }, data: { host } }) },
});
/** Fails until the ConfigMap exists. */
const needs = (name: string) => ({
  name: 'gate',
  type: 'Wait',
  timeout: '3s',
  retryPolicy: { limit: 0 },
  wait: { for: { ...MAP, name }, ready: true },
});
const putMap = (name: string) =>
  stack.create({ ...MAP, metadata: { name, namespace: stack.namespace }, data: { host: 'a' } });
async function setUp(prefix: string, more = (_name: string) => []) {
  const name = unique(prefix);
  await putMap(name);
  await stack.simplePlan(name, [point(name, 'b'), ...more(name)]);
  return name;
}
const run = async (plan: string, spec = {}, name?: string) =>
  stack.ended(await stack.execute(plan, spec, name));
const runsOf = async (prefix: string) =>
  (await stack.kube.list<DRPlanExecution>(EXECUTION, { namespace: stack.namespace })).items.filter(
    ({ spec }) => spec.planRef.startsWith(prefix) && spec.operationType === 'Execute',
  );
const secretsOf = async ({ metadata }: DRPlanExecution) =>
  (
    await stack.kube.list(
      { apiVersion: 'v1', kind: 'Secret' },
      { namespace: stack.namespace, labelSelector: `${LABELS.execution}=${metadata.uid}` },
    )
  ).items;

async function remove(...args: string[]) {
  const result = await drover('kubectl', 'delete', 'drpx', ...args, '-n', stack.namespace);
  if (result.code !== 0) throw new Error(result.err);
  return result;
}
/** The garbage collector has then decided about these Secrets. */
const untilCollected = (deleted: DRPlanExecution) =>
  poll(
    () => secretsOf(deleted),
    (secrets) =>
      secrets.every(({ metadata }) =>
        metadata.ownerReferences.every(({ uid }) => uid !== deleted.metadata.uid),
      ),
  );
async function revert(name: string, ...flags: string[]) {
  const result = await cli('revert', name, '--yes', '--watch', ...flags);
  if (result.code !== 0) throw new Error(result.out + result.err);
  return result;
}

describe.concurrent('a run that is deleted while it is in effect [S5.68]', () => {
  it.for(['background', 'foreground'])(
    'is reverted by its name after a %s deletion, and then goes',
    { timeout: 150_000 },
    async (cascade, { expect }) => {
      const name = await setUp('plain');
      const first = await run(name, {}, name);
      expect((await remove(name, `--cascade=${cascade}`)).err).toContain(`drover revert ${name}.deleted-`);
      await untilCollected(first);
      const [copy] = await runsOf(name);
      await poll(
        () => stack.getPlan(name),
        ({ status }) => status.executedBy.uid === copy.metadata.uid,
      );
      await expect(stack.execute(name)).rejects.toThrow(
        `executed by "${copy.metadata.name}" and has not been reverted`,
      );
      await expect(stack.revert(first)).rejects.toThrow(`when it was deleted: "${copy.metadata.name}"`);

      await remove(copy.metadata.name);
      await revert(name);
      expect(await hostOf(name)).toBe('a');
      expect((await stack.getPlan(name)).status.phase).toBe('Ready');
      await poll(async () => (await runsOf(name)).length + (await secretsOf(first)).length === 0, Boolean, {
        timeoutMs: 100_000,
      });
    },
  );

  it('frees its name for a hook, whose runs are reverted one after the other', async ({ expect }) => {
    const name = await setUp('hook');
    await run(name, {}, name);
    await remove(name);
    await stack.kube.patch(named(name, MAP), { data: { host: 'c' } }, { kind: 'merge' });
    const upgrade = await run(name, { mode: 'Upgrade' }, name);
    await remove(name);
    await untilCollected(upgrade);
    await revert(name);
    expect(await hostOf(name)).toBe('c');
    await revert(name, '--overwrite', 'to-b');
    expect(await hostOf(name)).toBe('a');
  });

  it('keeps a failed run, and all parts of a chain', async ({ expect }) => {
    const name = await setUp('chain', (own) => [needs(`${own}-gate`), point(`${own}-gate`, 'c')]);
    const failed = await run(name, {}, name);
    expect(failed.status.phase).toBe('Failed');
    await remove(name);
    await untilCollected(failed);
    await putMap(`${name}-gate`);
    const [copy] = await runsOf(name);
    const last = await run(name, { continueExecutionRef: copy.metadata.name, reason: 'fixed' }, `${name}-2`);
    expect(last.status.phase).toBe('Succeeded');
    await remove(copy.metadata.name, `${name}-2`);
    await untilCollected(last);
    await revert(`${name}-2`);
    expect([await hostOf(name), await hostOf(`${name}-gate`)]).toEqual(['a', 'a']);
  });

  it.for(['parent', 'parent, child', 'child, parent'])(
    'keeps nested runs if the user deletes: %s',
    async (order, { expect }) => {
      const inner = await setUp('nest');
      const outer = `${inner}-outer`;
      await stack.simplePlan(outer, [{ name: 'inner', type: 'Plan', plan: { name: inner } }]);
      await run(outer, {}, outer);
      const child = (await runsOf(inner)).find(({ spec }) => spec.planRef === inner);
      await remove(...order.split(', ').map((one) => (one === 'parent' ? outer : child.metadata.name)));
      await poll(
        () => runsOf(inner),
        (runs) =>
          runs.every(({ metadata }) => (metadata.ownerReferences ?? []).every(({ name }) => name !== outer)),
      );
      await revert(outer);
      expect(await hostOf(inner)).toBe('a');
      expect((await stack.getPlan(inner)).status.phase).toBe('Ready');
    },
  );

  it('keeps a run that the deletion has cancelled', async ({ expect }) => {
    const wait = (own: string) => [
      { name: 'gate', type: 'Wait', wait: { for: { ...MAP, name: `${own}-never` }, ready: true } },
    ];
    const name = await setUp('open', wait);
    const open = await stack.execute(name, {}, name);
    await poll(async () => (await hostOf(name)) === 'b');
    await remove(name);
    await untilCollected(open);
    await revert(name);
    expect(await hostOf(name)).toBe('a');
  });

  it('is remembered by a plan that is applied again, until --skip-all ends its effect [S5.69]', async ({
    expect,
  }) => {
    const name = await setUp('again');
    await run(name, {}, name);
    await remove(name);
    const applyAgain = async () => {
      const { spec } = await stack.getPlan(name);
      await stack.kube.delete(named(name, { ...EXECUTION, kind: 'DRPlan' }));
      await stack.create({
        ...EXECUTION,
        kind: 'DRPlan',
        metadata: { name, namespace: stack.namespace },
        spec,
      });
      return poll(
        () => stack.getPlan(name),
        ({ status }) => status?.phase,
      );
    };
    const plan = await applyAgain();
    expect(plan.status.phase).toBe('Executed');
    expect(condition(plan, 'Executed').message).toContain(`${name}.deleted-`);
    await expect(stack.execute(name)).rejects.toThrow('has not been reverted');
    await revert(name, '--skip-all', '--reason', 'stays');
    expect(await hostOf(name)).toBe('b');
    expect((await stack.getPlan(name)).status.phase).toBe('Ready');
    expect((await applyAgain()).status.phase).toBe('Ready');
  });

  it('keeps nothing of a dry run, a reverted run or a forced deletion', async ({ expect }) => {
    const name = await setUp('none');
    await run(name, {}, name);
    expect((await remove(name, '--dry-run=server')).err).toContain('a copy would be kept');
    await revert(name);
    await remove(name);
    expect(await runsOf(name)).toEqual([]);
    await run(name, {}, name);
    const annotations = { [ANNOTATIONS.forceDelete]: 'true' };
    await stack.kube.patch(named(name), { metadata: { annotations } }, { kind: 'merge' });
    await remove(name);
    expect(await runsOf(name)).toEqual([]);
    await expect(stack.execute(name)).rejects.toThrow('which was deleted with what its revert needs');
  });
});
