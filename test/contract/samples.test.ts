/** Applies unmodified YAML written for both generations of bcs-drplan-controller (S1.2). */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Kind } from '../../api/core/group.js';
import { submitObject } from '../admission/submit-object.js';
import { createFeed } from '../support/feeds.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { expectConsistentFinalStatus } from './final-status.js';

let stack: Stack;
let recorder: Recorder;
let sites: string[];
let feedDeletions: (() => Promise<unknown>)[];
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('samples'), startRecorder()]);
  sites = ['a', 'b'].map((site) => `${stack.namespace}-${site}`);
  for (const [n, name] of sites.entries()) {
    await stack.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    await stack.create({
      apiVersion: 'clusters.clusternet.io/v1beta1',
      kind: 'ManagedCluster',
      metadata: { name: 'site', namespace: name, labels: { 'samples/zone': stack.namespace } },
      spec: { clusterId: `00000000-0000-4000-8000-00000000000${n}`, syncMode: 'Dual' },
    });
  }
  // What the release has installed by the time that its plan runs.
  const feeds = [
    ['v1', 'ConfigMap', 'default', 'shop'],
    ['v1', 'ConfigMap', stack.namespace, 'web-config'],
    ['v1', 'Service', stack.namespace, 'web'],
    ['apps/v1', 'Deployment', stack.namespace, 'web'],
  ];
  feedDeletions = await Promise.all(
    feeds.map(([apiVersion, kind, namespace, name]) =>
      createFeed(stack.kube, { apiVersion, kind, metadata: { namespace, name } }),
    ),
  );
});
afterAll(async () => {
  for (const remove of feedDeletions) await remove();
  await recorder.close();
  for (const name of sites) await stack.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name });
  await stack.close();
});

async function apply(file: string): Promise<void> {
  const text = await readFile(join('test/samples', file), 'utf8');
  await stack.apply(
    text
      .replaceAll('RECORDER', recorder.url)
      .replaceAll('NAMESPACE', stack.namespace)
      .replaceAll('SITE_A', sites[0] ?? '')
      .replaceAll('SITE_B', sites[1] ?? ''),
  );
}
const localization = (site: number, name: string) =>
  stack.kube.get<{ spec: object }>({
    apiVersion: 'apps.clusternet.io/v1alpha1',
    kind: 'Localization',
    namespace: sites[site] ?? '',
    name,
  });

describe('samples', () => {
  it.each([
    ['first-generation.yaml', 'first'],
    ['later-generation.yaml', 'later'],
  ])('in %s are accepted unchanged, run and reverted [S1.2]', async (file, plan) => {
    await apply(file);
    await poll(
      () => stack.getPlan(plan),
      ({ status }) => status?.phase === 'Ready',
    );
    const execution = await stack.ended(await stack.execute(plan));
    expect(execution.status?.message).toMatch(/^\d stages? completed$/);
    await expectConsistentFinalStatus(stack, execution);
    if (plan === 'first') {
      expect(JSON.parse(recorder.of('/samples/tell')[0]?.body ?? '')).toEqual({ plan: 'first', attempts: 2 });
      // A failover depends on the override being applied immediately.
      expect((await localization(1, 'first-on'))?.spec).toMatchObject({
        overridePolicy: 'ApplyNow',
        priority: 710,
      });
    } else {
      expect(recorder.of('/samples/later')).toHaveLength(1);
      expect((await localization(1, 'shop-tuned'))?.spec).toMatchObject({ priority: 800 });
    }
    // This sample ends with a POST that has no rollback.
    const accept = plan === 'later' ? ['NoRollback:later/all/roll-out/only-on-install'] : undefined;
    if (accept !== undefined)
      expect((await stack.ended(await stack.revert(execution))).status?.unaccepted).toEqual(accept);
    const revert = await stack.ended(await stack.revert(execution, { accept }));
    expect(revert.status?.phase).toBe('Succeeded');
    const name = plan === 'first' ? 'first-on' : 'shop-tuned';
    await poll(
      () => localization(1, name),
      (found) => found === undefined,
    );
    if (plan === 'first') expect(recorder.of('/samples/undo-tell')).toHaveLength(1);
  });

  it.each([
    ['installed-by-chart.yaml', 'chart-install-plan', 'chart-overrides-b', { priority: 500 }],
    ['switchover.yaml', 'web-switchover-plan', 'web-switchover-b', { priority: 800 }],
  ])(
    'in %s are accepted unchanged, with explicitly named executions [S1.2]',
    async (file, plan, objectName, spec) => {
      await apply(file);
      await poll(
        () => stack.getPlan(plan),
        ({ status }) => status?.phase === 'Ready',
      );
      const run = await stack.execute(plan, {}, `${plan}-exec-001`);
      await expectConsistentFinalStatus(stack, await stack.ended(run));
      expect((await localization(1, objectName))?.spec).toMatchObject({
        ...spec,
        overridePolicy: 'ApplyNow',
      });
      const revert = await stack.revert(run);
      expect((await stack.ended(revert)).status?.phase).toBe('Succeeded');
      await poll(
        () => localization(1, objectName),
        (found) => found === undefined,
      );
    },
  );

  const pod = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] };
  it.each<[string, Kind, unknown, RegExp]>([
    ['an empty spec', 'DRPlan', undefined, /spec: Required value/],
    [
      'an object as planRef and an "operation" field, as in the bcs-drplan-controller docs',
      'DRPlanExecution',
      { planRef: { name: 'first', namespace: 'x' }, operation: 'Execute' },
      /spec\.planRef|spec\.operationType/,
    ],
    [
      'a pod spec in place of a Job template',
      'DRWorkflow',
      { actions: [{ name: 'sync', type: 'Job', job: { template: { spec: pod } } }] },
      /spec\.actions\[0\]\.job\.template\.spec\.template.*(pod|template)/s,
    ],
    [
      "a plan's failure policy on a workflow",
      'DRWorkflow',
      { failurePolicy: 'Stop', actions: [{ name: 'a', type: 'HTTP', http: { url: 'http://x/' } }] },
      /failurePolicy.*Stop.*FailFast/s,
    ],
    [
      'an unknown parameter type',
      'DRWorkflow',
      {
        parameters: [{ name: 'n', type: 'int' }],
        actions: [{ name: 'a', type: 'HTTP', http: { url: 'http://x/' } }],
      },
      /int.*number/s,
    ],
  ])('with %s are rejected with an explanation [S1.2]', async (_, kind, spec, message) => {
    const response = await submitObject(stack.namespace, kind, 'refused', spec, { dryRun: true });
    expect(response.message).toMatch(message);
    expect([400, 422]).toContain(response.status);
  });
});
