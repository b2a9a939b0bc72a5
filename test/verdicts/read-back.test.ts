/** Verdicts against targets that other clients change, with real RBAC and the CLI. */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { isDeepSubset } from '../../activities/plan/objects/objects.js';
import type { Action, DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import type { ObjectKey } from '../../kube/object.js';
import type { DRReport } from '../../api/plan/schema/report.js';
import { REPORT_TYPE } from '../../api/plan/report/names.js';
import { reportNameOf, unpackReport } from '../../api/plan/report/stored.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('read-back');
});
afterAll(() => stack.close());

const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const mapKey = (name: string): ObjectKey => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace: stack.namespace,
  name,
});
const webKey = (name: string) => ({ ...mapKey(name), apiVersion: 'apps/v1', kind: 'Deployment' });
const toObject = ({ apiVersion, kind, ...metadata }: ObjectKey, body = {}) => ({
  apiVersion,
  kind,
  metadata,
  ...body,
});
const put = (key: ObjectKey, body?: object) => stack.create(toObject(key, body));
const edit = (key: ObjectKey, body: object) =>
  stack.kube.patch(key, body, { kind: 'merge', fieldManager: 'gitops' });
const putWeb = (name: string, replicas: number) =>
  put(webKey(name), {
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: { containers: [{ name: 'app', image: 'shop:1' }] },
      },
    },
  });

const write = (name: string, operation: string, key: ObjectKey, body?: object, more = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(toObject(key, body)) },
  ...more,
});
const scale = (name: string, key: ObjectKey, replicas: number) => {
  const action = write(name, 'Patch', key, { spec: { replicas } });
  return { ...action, resource: { ...action.resource, subresource: 'scale' } };
};
/** Holds a run until the test creates the ConfigMap. */
const gate = (name: string, more = {}) => ({
  name: 'gate',
  type: 'Wait',
  wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name }, ready: true },
  ...more,
});
const untilHas = (key: ObjectKey, part: object) =>
  poll(
    () => stack.kube.get(key),
    (found) => isDeepSubset(part, found),
  );
const run = async (plan: string, spec?: object) => stack.ended(await stack.execute(plan, spec));
const holdOf = (object: DRPlan | DRPlanExecution) => condition(object, 'EffectsHold');
const untilPlanHas = (name: string, reason: string | undefined) =>
  poll(
    () => stack.getPlan(name),
    (plan) => holdOf(plan)?.reason === reason,
  );
async function checkNow(name: string) {
  await poll(
    () => stack.getPlan(name),
    (plan) =>
      plan.status?.effectsCheck !== undefined && condition(plan, 'RecoveryReady')?.reason === 'PlanExecuted',
  );
  const { out } = await cli('ready', name, '--now');
  return { out, hold: holdOf(await stack.getPlan(name)) };
}

describe.concurrent('a run that has recovered', () => {
  it('has not met its RTO if a started workload is back at zero [S14.2] [S14.3]', async ({ expect }) => {
    const name = unique('healed');
    await putWeb(name, 0);
    const plan = { objectives: { rto: '10m' }, report: {} };
    await stack.simplePlan(name, [scale('start', webKey(name), 2), gate(name)], { plan });
    const started = await stack.execute(name);
    await untilHas(webKey(name), { spec: { replicas: 2 } });
    await edit(webKey(name), { spec: { replicas: 0 } });
    await put(mapKey(name));

    const ended = await stack.ended(started);
    expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'RecoveryUndone' });
    expect(holdOf(ended)).toMatchObject({
      status: 'False',
      reason: 'RecoveryUndone',
      message: `no longer in effect: Deployment ${stack.namespace}/${name} (action "start"): it was started, and has no replicas, set by "gitops"`,
    });
    expect(condition(ended, 'ObjectiveMet')).toMatchObject({ status: 'False', reason: 'NotRecovered' });
    expect(ended.status.objectives.rto).toMatchObject({ state: 'Missed' });
    expect((await stack.getPlan(name)).status.executionHistory[0].measured).toBeUndefined();
    const events = () =>
      stack.kube.list({ apiVersion: 'events.k8s.io/v1', kind: 'Event' }, { namespace: stack.namespace });
    await poll(events, ({ items }) =>
      items.some((one) => one.reason === 'RecoveryUndone' && one.type === 'Warning'),
    );
    const reportKey = { ...REPORT_TYPE, namespace: stack.namespace, name: reportNameOf(ended.metadata) };
    const report = await poll(() => stack.kube.get<DRReport>(reportKey));
    expect(String(unpackReport(report).json.content)).toContain('it was started, and has no replicas');
  });

  it('includes its nested runs, and raises no alarm over its own later writes [S14.3]', async ({
    expect,
  }) => {
    const [inner, outer] = [unique('inner'), unique('outer')];
    await put(mapKey(inner), { data: { mode: 'open' } });
    await stack.simplePlan(inner, [
      write('close', 'Apply', mapKey(inner), { data: { mode: 'closed' } }),
      write('add', 'Create', mapKey(`${inner}-new`)),
    ]);
    const reopen = write('reopen', 'Apply', mapKey(inner), { data: { mode: 'open' } });
    await stack.simplePlan(outer, [{ name: 'nested', type: 'Plan', plan: { name: inner } }, reopen], {
      plan: { readiness: {} },
    });
    expect(holdOf(await run(outer))).toMatchObject({ status: 'True', message: '2 writes hold' });

    await stack.kube.delete(mapKey(`${inner}-new`));
    expect((await checkNow(outer)).hold).toMatchObject({ status: 'False', reason: 'RecoveryUndone' });
  });

  it('starts no check if it wrote no object [S14.2]', async ({ expect }) => {
    const name = unique('none');
    await stack.simplePlan(name, [{ name: 'pause', type: 'Wait', wait: { duration: '10ms' } }]);
    expect(holdOf(await run(name))).toBeUndefined();
  });
});

describe.concurrent('an Executed plan', () => {
  it('shows what is undone, changed or ended, until it is reverted [S14.6]', async ({ expect }) => {
    const name = unique('weeks');
    const key = mapKey(name);
    await put(key, { data: { site: 'canary-a' } });
    const point = (site: string) => [write('point', 'Apply', key, { data: { site } })];
    await stack.simplePlan(name, point('canary-b'), { plan: { readiness: {} } });
    const failover = await run(name);
    await untilPlanHas(name, 'EffectsHold');

    await edit(key, { data: { site: 'canary-c' } });
    expect((await checkNow(name)).hold).toMatchObject({ status: 'True', reason: 'RevertWouldConflict' });

    await edit(key, { data: { site: 'canary-a' } });
    const { out, hold } = await checkNow(name);
    expect(hold).toMatchObject({ status: 'False', reason: 'EffectsUndone' });
    expect(out).toContain('the prior value is back in data.site, set by "gitops"');
    expect(out).not.toContain('canary');
    const metrics = await (await fetch(servers.endpoints.metrics.bridge)).text();
    expect(metrics).toMatch(/plans_by_effects\{status="False",reason="EffectsUndone".*\} [1-9]/);

    await stack.simplePlan(`${name}-back`, point('canary-a'));
    await run(`${name}-back`);
    expect((await checkNow(name)).hold).toMatchObject({ status: 'Unknown', reason: 'NothingToCompare' });

    await stack.ended(await stack.revert(failover));
    await untilPlanHas(name, undefined);
  });

  it('is not checked without a permission, a record or an answer [S14.2]', async ({ expect }) => {
    const name = unique('unknown');
    const { kube, namespace } = stack;
    const site = await startRelay(parseKubeconfig(await readFile(servers.kubeconfig, 'utf8')));
    await put({ ...mapKey(name), kind: 'Secret' }, { stringData: { kubeconfig: site.kubeconfig } });
    const rules = [{ apiGroups: [''], resources: ['configmaps', 'secrets'], verbs: ['*'] }];
    await createAccount(kube, { namespace, name }, rules);
    const actions = [
      write('remote', 'Apply', mapKey(`${name}-1`), {}, { target: { kubeconfigSecretRef: { name } } }),
      write('recorded', 'Apply', mapKey(`${name}-2`)),
      write('local', 'Apply', mapKey(`${name}-3`)),
    ];
    await stack.simplePlan(name, actions, { plan: { readiness: {}, serviceAccountName: name } });
    const ended = await run(name);
    expect(holdOf(ended)).toMatchObject({ status: 'True', message: '3 writes hold' });

    site.close();
    const record =
      ended.status.stageStatuses[0].workflowExecutions[0].actionStatuses[1].outputs.priorRef.name;
    await kube.delete({ ...mapKey(record), kind: 'Secret' });
    const role = { ...mapKey(`account-${name}`), apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role' };
    await edit(role, { rules: [{ ...rules[0], resources: ['secrets'] }] });
    const { hold } = await poll(
      () => checkNow(name),
      (now) => !now.hold.message.includes('holds'),
    );
    expect(hold).toMatchObject({ status: 'Unknown', reason: 'EffectsNotChecked' });
    for (const cause of ['did not answer', 'PriorStateMissing', 'cannot get resource "configmaps"'])
      expect(hold.message).toContain(cause);
  });

  it('names the steps that an Emergency run owes, also without readiness checks [S14.6]', async ({
    expect,
  }) => {
    const name = unique('owed');
    const emergency = { timeout: '5s', retryLimit: 0, tolerateFailure: true };
    await stack.simplePlan(name, [
      { ...scale('fence', webKey(name), 0), emergency },
      write('go', 'Apply', mapKey(name)),
    ]);
    const ended = await run(name, { runMode: 'Emergency' });
    expect(holdOf(ended)).toMatchObject({ status: 'False', reason: 'StepsOwed' });
    const plan = await untilPlanHas(name, 'StepsOwed');
    expect(holdOf(plan).message).toContain(`drover continue ${ended.metadata.name} --owed`);
  });
});

describe.concurrent('a revert', () => {
  it('is foreseen by a dry run, which changes nothing [S14.5]', async ({ expect }) => {
    const name = unique('dry');
    const [kept, edited, removed, added] = ['kept', 'edited', 'removed', 'added'].map((part) =>
      mapKey(`${name}-${part}`),
    );
    for (const key of [kept, edited, removed]) await put(key, { data: { site: 'a' } });
    const toB = { data: { site: 'b' } };
    await stack.simplePlan(name, [
      write('keep', 'Apply', kept, toB),
      write('edit', 'Apply', edited, toB),
      write('remove', 'Delete', removed),
      write('add', 'Create', added),
    ]);
    const target = (await run(name)).metadata.name;
    await edit(edited, { data: { site: 'canary' } });

    const shown = await cli('revert', target, '--dry-run');
    expect(shown.code).toBe(1);
    expect(
      shown.out
        .trim()
        .split('\n')
        .map((line) => line.split(/ {2,}/)),
    ).toEqual([
      ['UNDO', 'ACTION', 'OBJECT', 'DETAILS'],
      [
        'Conflict',
        'edit (0/0/1)',
        `ConfigMap ${stack.namespace}/${edited.name}`,
        'another client has changed data.site',
      ],
      ['Delete', 'add (0/0/3)', `ConfigMap ${stack.namespace}/${added.name}`],
      ['Recreate', 'remove (0/0/2)', `ConfigMap ${stack.namespace}/${removed.name}`],
      ['Restore', 'keep (0/0/0)', `ConfigMap ${stack.namespace}/${kept.name}`, 'data.site'],
    ]);
    expect((await cli('revert', target, '--dry-run', '--overwrite', 'edit')).code).toBe(0);
    expect((await stack.kube.get(kept)).data.site).toBe('b');

    const reverted = await cli('revert', target, '--overwrite', 'edit', '--yes', '--watch', '--strict');
    expect(reverted.code).toBe(0);
  });

  /** Its undo waits at a gate, after the later action has been undone. */
  const prepare = async (name: string, rest: Action[], plan?: object) => {
    await put(mapKey(name), { data: { site: 'a' } });
    const { name: _, ...rollback } = gate(`${name}-gate`);
    const first = write('first', 'Patch', mapKey(name), { data: { other: 'x' } }, { rollback });
    await put(mapKey(`${name}-site`), { data: { site: 'a' } });
    await stack.simplePlan(
      name,
      [first, write('point', 'Apply', mapKey(`${name}-site`), { data: { site: 'b' } }), ...rest],
      { plan },
    );
  };

  it('is not FullyReverted if the value of the run is back, and --strict fails [S14.4]', async ({
    expect,
  }) => {
    const name = unique('again');
    await prepare(name, []);
    const target = await run(name);
    const reverting = cli('revert', target.metadata.name, '--yes', '--watch', '--strict');
    await untilHas(mapKey(`${name}-site`), { data: { site: 'a' } });
    await edit(mapKey(`${name}-site`), { data: { site: 'b' } });
    await put(mapKey(`${name}-gate`));

    expect((await reverting).code).toBe(1);
    expect(condition(await stack.get(target), 'FullyReverted')).toMatchObject({
      status: 'False',
      message: expect.stringContaining(`the run's value is in data.site, set by "gitops"`),
    });
  });

  it('within the run is not RolledBack then either [S14.4]', async ({ expect }) => {
    const name = unique('rolled');
    await prepare(
      name,
      [gate(`${name}-go`), write('fail', 'Create', mapKey(name), {}, { retryPolicy: { limit: 0 } })],
      { onFailure: 'Rollback' },
    );
    const started = await stack.execute(name);
    await untilHas(mapKey(`${name}-site`), { data: { site: 'b' } });
    await put(mapKey(`${name}-go`));
    await untilHas(mapKey(`${name}-site`), { data: { site: 'a' } });
    await edit(mapKey(`${name}-site`), { data: { site: 'b' } });
    await put(mapKey(`${name}-gate`));
    expect(condition(await stack.ended(started), 'RolledBack')).toMatchObject({
      status: 'False',
      reason: 'RollbackIncomplete',
    });
  });
});
