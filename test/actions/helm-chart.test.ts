import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollUntilEqual } from '../support/poll-expect.js';
import { createHelmChartHandler } from '../../activities/plan/actions/clusternet/helm-chart.js';
import { createLocalizationHandler } from '../../activities/plan/actions/clusternet/localization.js';
import type { HelmChartAction } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { containing, openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment, ActionDriver } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { APPS, FAIL, openSites } from '../support/sites.js';
import type { Sites } from '../support/sites.js';

const charts = createHelmChartHandler({ finalizerWaitMs: 3000 });
let testEnv: ActionTestEnvironment;
let sites: Sites;

beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  sites = await openSites(testEnv.kube, { sites: ['a'], feeds: [] });
});
afterAll(async () => {
  await sites.close();
  await testEnv.close();
});

interface Chart extends KubeObject {
  spec: Record<string, unknown>;
}
const key = (name: string) => ({ apiVersion: APPS, kind: 'HelmChart', namespace: testEnv.namespace, name });
const get = (name: string) => testEnv.kube.get<Chart>(key(name));
const spec = { repo: 'oci://example.org/charts', chart: 'web', targetNamespace: 'shop', version: '1.0.0' };
const chart = (
  block: Omit<HelmChartAction, 'namespace'>,
  waitReady = true,
  timeoutMs = 20_000,
): ActionDriver =>
  createActionDriver(
    testEnv,
    charts,
    { type: 'HelmChart', helmChart: { namespace: '{{ .params.where }}', ...block }, waitReady },
    { timeoutMs, params: { where: testEnv.namespace, version: '2.0.0' } },
  );

describe('HelmChart', () => {
  it('is created, found, and deleted on undo [S3.36]', async () => {
    const action = chart({ name: 'web', spec });
    expect(await action.run()).toMatchObject({
      kind: 'succeeded',
      message: containing('has found the chart'),
      outputs: { helmChartRef: { name: 'web' }, created: [{ kind: 'HelmChart' }] },
    });
    expect(await action.settle()).toMatchObject({ kind: 'succeeded' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('web')).toBeUndefined();
  });

  it('is patched, and its version is restored on undo [S3.30] [S3.36]', async () => {
    const base = chart({ name: 'patched', operation: 'Apply', spec });
    await base.capture();
    await base.run();
    const action = chart({
      name: 'patched',
      operation: 'Patch',
      spec: { version: '{{ .params.version }}' },
    });
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect(await get('patched')).toMatchObject({ spec: { ...spec, version: '2.0.0' } });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('patched')).toMatchObject({ spec });
    expect(await base.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('patched')).toBeUndefined();
  });

  it('reports why the chart was not found, and can still be undone [S3.36]', async () => {
    await testEnv.kube.create({
      apiVersion: APPS,
      kind: 'HelmChart',
      metadata: {
        name: 'lost',
        namespace: testEnv.namespace,
        annotations: { [FAIL]: 'no such chart in the repository' },
      },
      spec: { ...spec, chart: 'other' },
    });
    const action = chart({ name: 'lost', operation: 'Apply', spec });
    await action.capture();
    expect(await action.run()).toMatchObject({
      kind: 'retry',
      reason: 'ChartNotFound',
      effect: 'Done',
      message: containing('no such chart in the repository'),
      outputs: { helmChartRef: { name: 'lost' } },
    });
    expect(await action.settle()).toMatchObject({ kind: 'failed', reason: 'NotReady', effect: 'Done' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('lost')).toMatchObject({ spec: { chart: 'other' } });
    await testEnv.kube.delete(key('lost'));
  });

  it('is not deleted while a Subscription refers to it, and reports that within a bounded time [S3.36]', async () => {
    const action = chart({ name: 'used', spec });
    await action.run();
    const subscription = {
      apiVersion: APPS,
      kind: 'Subscription',
      metadata: { name: 'user', namespace: testEnv.namespace },
      spec: {
        feeds: [{ apiVersion: APPS, kind: 'HelmChart', name: 'used', namespace: testEnv.namespace }],
        subscribers: [{ clusterAffinity: sites.affinity('a') }],
      },
    };
    await testEnv.kube.create(subscription);
    expect(await action.undo()).toMatchObject({
      kind: 'failed',
      reason: 'StillTerminating',
      message: containing('HelmChart'),
    });
    await testEnv.kube.delete({ ...subscription, namespace: testEnv.namespace, name: 'user' });
    await pollUntilEqual(() => get('used'), undefined);
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('warns on run and on undo that the values from a Localization persist', async () => {
    const feed = { apiVersion: APPS, kind: 'HelmChart', name: 'valued', namespace: testEnv.namespace };
    const localize = (override: { value: string; overrideChart?: boolean }): ActionDriver =>
      createActionDriver(
        testEnv,
        createLocalizationHandler(),
        {
          type: 'Localization',
          localization: {
            name: 'values',
            namespace: sites.namespaceOf('a'),
            feed,
            overrides: [{ name: 'o', type: 'Helm', ...override }],
          },
        },
        { timeoutMs: 20_000, params: {} },
      );
    const values = localize({ value: 'replicas: 3' });
    const expected = { kind: 'succeeded', message: containing('remain after the override is deleted') };
    expect(await values.run()).toMatchObject(expected);
    expect(await values.undo()).toMatchObject(expected);
    const version = localize({ value: 'version: 2.0.0', overrideChart: true });
    expect((await version.run()).message ?? '').not.toContain('remain after');
    expect(await version.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it.each<[string, Omit<HelmChartAction, 'namespace'>, string]>([
    ['no repo', { name: 'x', spec: { chart: 'web', targetNamespace: 'shop' } }, 'InvalidSpec'],
    ['nothing to apply', { name: 'x', operation: 'Apply' }, 'InvalidSpec'],
    ['Replace', { name: 'x', operation: 'Replace', spec }, 'InvalidOperation'],
  ])('rejects %s', async (_name, block, reason) => {
    expect(await chart(block).run()).toMatchObject({ kind: 'failed', reason, effect: 'None' });
    expect(await get('x')).toBeUndefined();
  });
});
