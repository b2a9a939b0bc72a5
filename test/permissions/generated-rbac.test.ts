/** Plans run and revert in namespaces whose only RBAC is what `drover rbac` printed. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { startCommand } from '../../client/cli/testing/run-command.js';
import { API_VERSION } from '../../api/core/group.js';
import type { Action, DRPlanExecution, DRPlanSpec } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { pollUntilEqual } from '../support/poll-expect.js';
import { servers } from '../support/servers.js';
import { APPS, openSites } from '../support/sites.js';
import { openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let dir: string;
beforeEach(async () => {
  stack = await openStack('rbac', { rbac: 'none' });
  dir = await mkdtemp(join(tmpdir(), 'drover-rbac-'));
  await stack.apply('{apiVersion: v1, kind: ServiceAccount, metadata: {name: dr}}');
});
afterEach(async () => {
  await stack.close();
  await rm(dir, { recursive: true, force: true });
});

async function expectSuccess(execution: Promise<DRPlanExecution>): Promise<DRPlanExecution> {
  const ended = await stack.ended(await execution);
  expect(ended.status).toMatchObject({ phase: 'Succeeded' });
  return ended;
}

async function runWithGeneratedRbac(
  actions: Action[],
  more: Partial<DRPlanSpec> = {},
): Promise<DRPlanExecution> {
  const plan = {
    serviceAccountName: 'dr',
    stages: [{ name: 's', workflows: [{ workflowRef: { name: 'p' } }] }],
    ...more,
  };
  for (const [kind, spec] of Object.entries({ DRWorkflow: { actions }, DRPlan: plan }))
    await writeFile(
      join(dir, `${kind}.yaml`),
      stringify({ apiVersion: API_VERSION, kind, metadata: { name: 'p' }, spec }),
    );
  const printed = await startCommand(servers.kubeconfig, `rbac ${dir} -n ${stack.namespace}`).ended;
  expect(printed).toMatchObject({ code: 0 });
  await stack.apply(printed.out);
  await stack.workflow('p', { actions });
  await stack.plan('p', plan);
  return expectSuccess(stack.execute('p', { mode: 'Install' }));
}

const configMap = (name: string, site: string): string =>
  stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { site } });

const write = (operation: string, name: string, site = 'b'): Action => ({
  name,
  type: 'KubernetesResource',
  resource: { operation, manifest: configMap(name, site) },
});

const list = async <T = KubeObject>(apiVersion: string, kind: string) =>
  (await stack.kube.list<KubeObject & T>({ apiVersion, kind }, { namespace: stack.namespace })).items;

async function readSites(): Promise<Record<string, string | undefined>> {
  const items = await list<{ data?: { site?: string } }>('v1', 'ConfigMap');
  return Object.fromEntries(items.map(({ metadata, data }) => [metadata.name, data?.site]));
}

describe('with exactly the generated RBAC [O12.12]', () => {
  it('writes objects from a looked-up value, and reverts them', async () => {
    const before = { applied: 'a', patched: 'a', deleted: 'a', source: 'b' };
    for (const [name, site] of Object.entries(before)) await stack.apply(configMap(name, site));
    const manifestRef = { apiVersion: 'v1', kind: 'ConfigMap', name: 'source', jsonPath: '{.data.site}' };
    const run = await runWithGeneratedRbac(
      [
        write('Create', 'created', '{{ .params.site }}'),
        write('Apply', 'applied'),
        { ...write('Patch', 'patched'), rollback: { resource: write('Patch', 'patched', 'back').resource } },
        write('Delete', 'deleted'),
      ],
      { globalParams: [{ name: 'site', valueFrom: { manifestRef } }] },
    );
    expect(await readSites()).toEqual({ created: 'b', applied: 'b', patched: 'b', source: 'b' });
    await expectSuccess(stack.revert(run));
    expect(await readSites()).toEqual({ ...before, patched: 'back' });
  });

  it('creates by Apply, waits and cleans up a hook, but can write no other name', async () => {
    const run = await runWithGeneratedRbac([
      {
        ...write('Apply', 'hook'),
        hookType: 'pre-install',
        hookCleanup: { beforeCreate: true, onSuccess: true },
      },
      write('Apply', 'new'),
      {
        name: 'wait',
        type: 'Wait',
        wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'new' }, condition: 'has(object.data)' },
      },
    ]);
    expect(await readSites()).toEqual({ new: 'b' });
    const account = stack.kube.as({ user: `system:serviceaccount:${stack.namespace}:dr` });
    await expect(
      account.create({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'other', namespace: stack.namespace },
      }),
    ).rejects.toMatchObject({ code: 403 });
    await expectSuccess(stack.revert(run));
    expect(await readSites()).toEqual({});
  });

  it('scales by a selector, and scales back', async () => {
    await stack.apply(`
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web, labels: { tier: web } }
      spec:
        replicas: 2
        selector: { matchLabels: { tier: web } }
        template: { metadata: { labels: { tier: web } }, spec: { containers: [{ name: web, image: web }] } }`);
    const run = await runWithGeneratedRbac(
      parse(`
      - name: find
        type: Wait
        wait: { for: { apiVersion: apps/v1, kind: Deployment, selector: { matchLabels: { tier: web } } }, condition: has(object.spec) }
      - name: scale
        type: KubernetesResource
        resource:
          operation: Patch
          subresource: scale
          selector: { matchLabels: { tier: web } }
          manifest: '{ apiVersion: apps/v1, kind: Deployment, spec: { replicas: 0 } }'`) as Action[],
    );
    expect(await list('apps/v1', 'Deployment')).toMatchObject([{ spec: { replicas: 0 } }]);
    await expectSuccess(stack.revert(run));
    expect(await list('apps/v1', 'Deployment')).toMatchObject([{ spec: { replicas: 2 } }]);
  });

  it('previews, runs and reverts a replaced Subscription and its Localization', async () => {
    const sites = await openSites(stack.kube, { sites: ['a', 'b'], feeds: ['web'] });
    onTestFinished(() => sites.close());
    const feed = sites.feed('web');
    const to = (site: string) => ({
      feeds: [feed],
      subscribers: [{ clusterAffinity: sites.affinity(site) }],
    });
    const metadata = { name: 'web', namespace: stack.namespace };
    await stack.create({ apiVersion: APPS, kind: 'Subscription', metadata, spec: to('a') });
    const deployed = () => Promise.all([sites.deployed('a'), sites.deployed('b')]);
    const overrides = [{ name: 'mode', type: 'MergePatch', value: 'data: {mode: active}' }];
    const run = await runWithGeneratedRbac([
      {
        name: 'activate',
        type: 'Localization',
        localization: { name: 'web', namespace: sites.namespaceOf('b'), feed, overrides },
      },
      {
        name: 'move',
        type: 'Subscription',
        waitReady: true,
        subscription: { operation: 'Replace', ...metadata, ...to('b') },
      },
    ]);
    await pollUntilEqual(deployed, [{}, { web: { mode: 'active' } }]);
    await expectSuccess(stack.revert(run));
    await pollUntilEqual(deployed, [{ web: { mode: 'standby' } }, {}]);
    const before = await list(APPS, 'Subscription');
    const preview = await expectSuccess(stack.execute('p', { mode: 'Install', runMode: 'Preview' }));
    expect(JSON.stringify(preview.status)).toContain('0 actions would fail, 0 with warnings, 0 not tried');
    expect(await list(APPS, 'Subscription')).toMatchObject(
      before.map(({ metadata: { uid }, spec }) => ({ metadata: { uid }, spec })),
    );
    await stack.kube.delete({ apiVersion: APPS, kind: 'Subscription', ...metadata });
    await pollUntilEqual(deployed, [{}, {}]);
  });

  it('runs a script with a secret, and its rollback', async () => {
    await stack.apply('{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {key: test-value}}');
    const job = {
      namespace: stack.namespace,
      script: { image: 'busybox', source: 'true', env: { KEY: '{{ .secrets.key }}' } },
    };
    const run = await runWithGeneratedRbac([
      {
        name: 'script',
        type: 'Job',
        job,
        secrets: { key: { secretKeyRef: { name: 'db', key: 'key' } } },
        rollback: { job },
      },
    ]);
    const done = { spec: { ttlSecondsAfterFinished: 3600 }, status: { succeeded: 1 } };
    expect(await list('batch/v1', 'Job')).toMatchObject([done]);
    await expectSuccess(stack.revert(run));
    expect(await list('batch/v1', 'Job')).toMatchObject([done, done]);
  });
});
