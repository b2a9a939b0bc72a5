/** Readiness warns of failures that no single dry run shows, and the run that follows proves it right. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';

const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const RBAC = 'rbac.authorization.k8s.io';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('foreseen');
});
afterAll(() => stack.close());

const write = (operation, name, more = {}) => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify({ ...MAP, metadata: { name } }) },
  ...more,
});
const waitFor = (watched, wait: object = { ready: true }) => ({
  type: 'Wait',
  timeout: '1s',
  wait: { for: watched, ...wait },
});

async function createPlan(on: Stack, actions: object[]): Promise<string> {
  const name = unique('plan');
  const named = actions.map((action, n) => ({ name: `a${n}`, ...action }));
  await on.simplePlan(name, named, { plan: { readiness: { gate: true } } });
  return name;
}

/** No warning may change the exit code. */
async function check(on: Stack, name: string) {
  const { code, out, err } = await drover('ready', name, '--now', '-n', on.namespace);
  if (code !== 0) throw new Error(`drover ready exited with ${code}: ${err}${out}`);
  const plan = await on.getPlan(name);
  const { findings = [], checks } = plan.status?.readiness ?? {};
  return {
    ...condition(plan, 'RecoveryReady'),
    findings,
    checks,
    warned: findings.map(({ at, reason }) => `${at} ${reason}`),
  };
}

describe.concurrent('readiness', () => {
  it('warns that prior state does not fit a quota, which the run then names [O5.9]', async ({
    expect,
    onTestFinished,
  }) => {
    const own = await openStack('quota');
    onTestFinished(() => own.close());
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', namespace: own.namespace, name: 'team' };
    await own.apply(
      '{ apiVersion: v1, kind: ResourceQuota, metadata: { name: team }, spec: { hard: { secrets: "1" } } }',
    );
    await poll(async () => (await own.kube.get(quota)).status?.used !== undefined);
    const fits = await createPlan(own, [write('Apply', 'old'), write('Create', 'new')]);
    expect((await check(own, fits)).reason).toBe('ChecksPassed');
    const name = await createPlan(own, [write('Apply', 'old'), write('Apply', 'new')]);
    expect(await check(own, name)).toMatchObject({
      reason: 'Warnings',
      warned: ['0/0/1 SecretQuota'],
      message: expect.stringContaining(
        `at least 2 Secrets, but ResourceQuota ${own.namespace}/team has room for 1`,
      ),
    });
    const { message } = actionAt(await own.ended(await own.execute(name)), 0, 0, 1);
    expect(message).toMatch(/exceeded quota: team.*raise that ResourceQuota/);
    expect(message).not.toContain('grant');
  });

  it("warns of a quota in the plan's namespace that only the worker may list [O5.9]", async ({
    expect,
    onTestFinished,
  }) => {
    const own = await openStack('pod-quota');
    onTestFinished(() => own.close());
    const { kube, namespace } = own;
    await own.apply(
      '{ apiVersion: v1, kind: ResourceQuota, metadata: { name: cpu }, spec: { hard: { requests.cpu: "1" } } }',
    );
    const resources = ['jobs', 'pods', 'pods/log', 'events', 'secrets', 'serviceaccounts', 'limitranges'];
    await createAccount(kube, { namespace, name: 'dr' }, [
      { apiGroups: ['', 'batch'], resources, verbs: ['*'] },
    ]);
    const job = { namespace, readOnly: true, script: { image: 'busybox:1', source: 'true' } };
    await own.simplePlan('script', [{ name: 'run', type: 'Job', job }], {
      plan: { readiness: {}, serviceAccountName: 'dr' },
    });
    expect((await check(own, 'script')).warned).toContain('0/0/0 PodQuota');
  });

  it('reports the quota as not checked with the RBAC of release 0.3.0 [O5.9]', async ({
    expect,
    onTestFinished,
  }) => {
    const own = await openStack('no-quota-rbac');
    onTestFinished(() => own.close());
    const binding = {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      namespace: own.namespace,
      name: 'drover-worker-plans',
    };
    const { subjects } = await own.kube.get(binding);
    const metadata = { name: 'released', namespace: own.namespace };
    const rules = [
      { apiGroups: ['apps'], resources: ['controllerrevisions'], verbs: ['get'] },
      { apiGroups: [''], resources: ['secrets'], verbs: ['get', 'create', 'patch'] },
    ];
    await own.create({ apiVersion: binding.apiVersion, kind: 'Role', metadata, rules });
    await own.create({
      apiVersion: binding.apiVersion,
      kind: 'RoleBinding',
      metadata,
      subjects,
      roleRef: { apiGroup: RBAC, kind: 'Role', name: 'released' },
    });
    await own.kube.delete(binding);
    const ready = await check(own, await createPlan(own, [write('Apply', 'old')]));
    expect(ready).toMatchObject({
      reason: 'ChecksPassed',
      message: 'no check failed (0 steps passed, 0 failed, 1 not checked)',
    });
    expect(ready.checks?.[1]?.message).toContain('is not checked: grant the worker list on resourcequotas');
  });

  it('warns of a Delete of, and a Wait for, an object that has been renamed [O5.9]', async ({ expect }) => {
    const name = await createPlan(stack, [
      write('Delete', 'route'),
      write('Apply', 'route-v2'),
      waitFor({ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }),
      waitFor({ apiVersion: 'apps/v1', kind: 'Deployment', selector: { matchLabels: { tier: 'web' } } }),
    ]);
    expect(await check(stack, name)).toMatchObject({
      reason: 'Warnings',
      warned: ['0/0/0 NotFound', '0/0/2 NotFound', '0/0/3 NotFound'],
    });
    expect(actionAt(await stack.ended(await stack.execute(name)), 0, 0, 2).reason).toBe('Timeout');
  });

  it.for([
    [
      'creates earlier',
      [write('Create', '{{ .executionName }}'), waitFor({ ...MAP, name: '{{ .executionName }}' })],
    ],
    ['clears the way for', [write('Delete', 'leftover'), write('Create', 'leftover')]],
    ['waits to be gone', [waitFor({ ...MAP, name: 'gone' }, { condition: 'object == null' })]],
    ['deletes in another mode', [write('Delete', 'settings', { when: 'mode == "delete"' })]],
    [
      'asks a person for',
      [
        { type: 'Approval', approval: { message: 'restore it', approvers: { users: ['ada'] } } },
        waitFor({ ...MAP, name: 'restored' }),
      ],
    ],
  ] as const)(
    'does not warn of an absent object that the plan %s [O5.9]',
    async ([, actions], { expect }) => {
      expect((await check(stack, await createPlan(stack, [...actions]))).findings).toEqual([]);
    },
  );

  it.for([
    [undefined, ['0/1/0 PlanExecuted'], 'Failed'],
    ['Allowed', [], 'Succeeded'],
  ] as const)(
    'foresees the second use of a nested plan with rerun %s [O5.9]',
    async ([rerun, warned, phase], { expect }) => {
      const [inner, name] = [await createPlan(stack, [write('Apply', unique('moved'))]), unique('each')];
      await stack.workflow(name, {
        parameters: [{ name: 'app' }],
        actions: [{ name: 'move', type: 'Plan', plan: { name: inner, rerun } }],
      });
      const workflows = [{ workflowRef: { name }, forEach: { param: 'app', items: ['shop', 'pay'] } }];
      await stack.plan(name, { readiness: { gate: true }, stages: [{ name: 'apps', workflows }] });
      expect((await check(stack, name)).warned).toEqual(warned);
      expect(actionAt(await stack.ended(await stack.execute(name)), 0, 1, 0).phase).toBe(phase);
    },
  );
});
