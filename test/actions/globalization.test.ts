import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollUntilEqual } from '../support/poll-expect.js';
import { createGlobalizationHandler } from '../../activities/plan/actions/clusternet/globalization.js';
import type { GlobalizationAction } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { containing, openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment, ActionDriver } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { APPS, openSites } from '../support/sites.js';
import type { Sites } from '../support/sites.js';

const globalizations = createGlobalizationHandler({ finalizerWaitMs: 10_000 });
let testEnv: ActionTestEnvironment;
let sites: Sites;

beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  sites = await openSites(testEnv.kube, { sites: ['a', 'b'], feeds: ['web', 'shop'] });
  await testEnv.kube.create({
    apiVersion: APPS,
    kind: 'Subscription',
    metadata: { name: 'base', namespace: testEnv.namespace },
    spec: {
      feeds: [sites.feed('web')],
      subscribers: [{ clusterAffinity: sites.affinity('a', 'b') }],
    },
  });
  await pollUntilEqual(() => modes(), ['standby', 'standby']);
});

afterAll(async () => {
  await testEnv.kube.delete({
    apiVersion: APPS,
    kind: 'Subscription',
    namespace: testEnv.namespace,
    name: 'base',
  });
  await pollUntilEqual(() => sites.deployed('a'), {});
  await pollUntilEqual(() => sites.deployed('b'), {});
  await sites.close();
  await testEnv.close();
});

interface Glob extends KubeObject {
  spec: { overridePolicy: string; priority: number };
}
/** Globalizations are cluster-scoped, so names must be unique to this test run. */
const named = (name: string): string => `${name}-${sites.id}`;
const get = (name: string) =>
  testEnv.kube.get<Glob>({ apiVersion: APPS, kind: 'Globalization', name: named(name) });

/** Returns the `mode` of the `web` ConfigMap on both sites. */
async function modes(): Promise<unknown[]> {
  const both = await Promise.all([sites.deployed('a'), sites.deployed('b')]);
  return both.map((site) => (site.web as { mode?: string } | undefined)?.mode);
}

const globalization = ({ name, ...block }: GlobalizationAction): ActionDriver =>
  createActionDriver(
    testEnv,
    globalizations,
    { type: 'Globalization', globalization: { name: named(name), ...block } },
    { params: { mode: 'active', site: 'a' } },
  );
const merge = (value: string) => [{ name: 'mode', type: 'MergePatch', value }];

describe('Globalization', () => {
  it('takes effect on every cluster immediately by default, and can be undone [S3.33]', async () => {
    const action = globalization({
      name: 'all',
      spec: { feed: sites.feed('web'), overrides: merge('data: {mode: "{{ .params.mode }}"}') },
    });
    expect(await action.run()).toMatchObject({
      kind: 'succeeded',
      outputs: {
        globalizationRef: { kind: 'Globalization', name: named('all') },
        created: [{ kind: 'Globalization' }],
      },
    });
    expect(await get('all')).toMatchObject({ spec: { overridePolicy: 'ApplyNow', priority: 500 } });
    await pollUntilEqual(modes, ['active', 'active']);
    expect(await action.settle()).toMatchObject({ kind: 'succeeded' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('all')).toBeUndefined();
    await pollUntilEqual(modes, ['standby', 'standby']);
  });

  it('patches only the given fields, restores them, and recreates a deleted Globalization on undo [S3.30] [S3.33]', async () => {
    const base = globalization({
      name: 'some',
      operation: 'Apply',
      spec: {
        feed: sites.feed('web'),
        priority: 600,
        clusterAffinity: { matchLabels: { test: sites.id, site: '{{ .params.site }}' } },
        overrides: merge('data: {mode: first}'),
      },
    });
    await base.capture();
    expect(await base.run()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(modes, ['first', 'standby']);

    const patch = globalization({
      name: 'some',
      operation: 'Patch',
      spec: { overrides: merge('data: {mode: second}') },
    });
    await patch.capture();
    expect(await patch.run()).toMatchObject({ kind: 'succeeded' });
    expect(await get('some')).toMatchObject({ spec: { priority: 600, overridePolicy: 'ApplyNow' } });
    await pollUntilEqual(modes, ['second', 'standby']);
    expect(await patch.undo()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(modes, ['first', 'standby']);

    const removal = globalization({ name: 'some', operation: 'Delete' });
    await removal.capture();
    expect(await removal.run()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(modes, ['standby', 'standby']);
    expect(await removal.undo()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(modes, ['first', 'standby']);
    // The recreated object is not the one that the first action created, so that action's undo leaves it alone.
    await base.undo();
    await testEnv.kube.delete({ apiVersion: APPS, kind: 'Globalization', name: named('some') });
  });

  it('warns if its affinity matches no cluster', async () => {
    const action = globalization({
      name: 'astray',
      spec: { feed: sites.feed('web'), clusterAffinity: sites.affinity('z') },
    });
    expect(await action.run()).toMatchObject({
      kind: 'succeeded',
      message: containing('no ManagedCluster matches its clusterAffinity'),
    });
    await action.undo();
  });

  it.each<[string, GlobalizationAction, string]>([
    ['no feed', { name: 'x', spec: { overrides: [] } }, 'InvalidSpec'],
    [
      'a value that is not valid YAML',
      { name: 'x', spec: { feed: { kind: 'ConfigMap' }, overrides: merge('{a: [') } },
      'InvalidOverride',
    ],
    ['Replace', { name: 'x', operation: 'Replace' }, 'InvalidOperation'],
  ])('rejects %s [S3.33]', async (_name, block, reason) => {
    expect(await globalization(block).run()).toMatchObject({ kind: 'failed', reason, effect: 'None' });
    expect(await get('x')).toBeUndefined();
  });

  it('rejects a change of feed', async () => {
    const base = globalization({ name: 'aimed', spec: { feed: sites.feed('web') } });
    await base.run();
    const action = globalization({
      name: 'aimed',
      operation: 'Patch',
      spec: { feed: sites.feed('shop') },
    });
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'failed', message: containing('feed') });
    await base.undo();
  });
});
