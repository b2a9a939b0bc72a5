/** A drill, a run, an upgrade in the middle of it, an approval, a report and a revert. Each test continues the previous one. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { errorMessage } from '../../../api/core/errors.js';
import { API_VERSION } from '../../../api/core/group.js';
import type { KubeObject } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';
import {
  createPlan,
  HELM_ARGUMENTS,
  IN_SHOP,
  listDeniedRequests,
  SHOP,
  site,
  startRun,
  SYSTEM,
  waitForRun,
} from './site.js';

const REQUEST_INTERVAL_MS = 100;

const drover = (args: string): Promise<string> => site.operator.shell(`drover ${args} ${IN_SHOP}`);
const readPrimary = (namespace = SHOP): Promise<string> =>
  site.admin.shell(
    `kubectl get configmap database -n ${namespace} --ignore-not-found -o jsonpath={.data.primary}`,
  );

async function listPods(namespace: string, labelSelector: string, fieldSelector?: string): Promise<string[]> {
  const { items } = await site.admin.kube.list(
    { apiVersion: 'v1', kind: 'Pod' },
    { namespace, labelSelector, fieldSelector },
  );
  return items.map(({ metadata }) => metadata.name);
}

async function waitForJobPod(namespace: string): Promise<string> {
  const [name = ''] = await poll(
    () => listPods(namespace, 'app=promote', 'status.phase=Running'),
    (names) => names.length > 0,
  );
  return name;
}

async function finishJob(namespace: string): Promise<void> {
  // The container may exit before the command has reported its result.
  await site.admin.shell(
    `kubectl exec -n ${namespace} ${await waitForJobPod(namespace)} -- touch /tmp/go || [ $? = 137 ]`,
  );
}

/** Upgrades the release, and waits until the previous bridges and worker are gone. */
async function replacePods(): Promise<void> {
  const list = () => listPods(SYSTEM, 'app.kubernetes.io/component in (bridge, worker, oceanbase-bridge)');
  const before = await list();
  expect(before).toHaveLength(4);
  const changes = ['bridge', 'worker', 'oceanbase.bridge'].map(
    (name) => `${name}.podAnnotations.revision=second`,
  );
  await site.admin.shell(`helm upgrade ${HELM_ARGUMENTS} --set ${changes.join()}`);
  await poll(list, (names) => !names.some((name) => before.includes(name)));
}

/** Sends a request again and again until the signal aborts. @returns the distinct results */
async function repeatRequest(send: () => Promise<unknown>, signal: AbortSignal): Promise<string[]> {
  const results = new Set<string>();
  while (!signal.aborted) {
    results.add(await send().then(() => 'accepted', errorMessage));
    await sleep(REQUEST_INTERVAL_MS);
  }
  return [...results];
}

/** Returns a request that the OceanBase operator's webhook must review. */
async function prepareOperatorRequest(): Promise<() => Promise<unknown>> {
  const [secret, cluster] = parseAllDocuments(await readFile('examples/oceanbase/clusters.yaml', 'utf8'))
    .map((document) => document.toJS() as KubeObject)
    .map((object) => ({ ...object, metadata: { ...object.metadata, namespace: 'default' } }));
  await site.admin.kube.create(secret!);
  return () => site.admin.kube.create(cluster!, { dryRun: true });
}

/** The API server also counts the failed calls that a failurePolicy ignores. */
async function readWebhookFailures(): Promise<string[]> {
  const metrics = await site.admin.shell('kubectl get --raw /metrics');
  expect(metrics).toMatch(/^apiserver_admission_webhook_request_total.*oceanbase/m);
  return metrics
    .split('\n')
    .filter((line) => /^apiserver_admission_webhook_(fail_open_count|.*calling_webhook_error)/.test(line));
}

export function testFailover(): void {
  it('a drill runs the Job inside its fence, and cleans up', async () => {
    await site.admin.shell(`
      kubectl create configmap database -n ${SHOP} --from-literal primary=db-a
      kubectl apply -f fixtures/failover.yaml
      kubectl wait drplan/failover -n ${SHOP} --for=jsonpath={.status.phase}=Ready`);
    await Promise.all([drover('drill failover --name drill --yes --watch'), finishJob('shop-drill')]);
    expect(await waitForRun('drill')).toMatchObject({ phase: 'Succeeded' });
    expect([await readPrimary(), await readPrimary('shop-drill')]).toEqual(['db-a', '']);
  });

  it('helm upgrade replaces the pods while the Job runs, and no admission request fails', async () => {
    await drover('run failover --name failover --yes');
    const pod = await waitForJobPod(SHOP);
    await createPlan('idle', { type: 'Wait', wait: { duration: '1s' } });
    const requests = [() => startRun('idle', { dryRun: true }), await prepareOperatorRequest()];
    const upgraded = new AbortController();
    const results = Promise.all(requests.map((send) => repeatRequest(send, upgraded.signal)));
    await replacePods().finally(() => upgraded.abort());
    expect(await results).toEqual([['accepted'], ['accepted']]);
    expect(await readWebhookFailures()).toEqual([]);
    expect(await listPods(SHOP, 'app=promote')).toEqual([pod]);
  });

  it("the run waits for a colleague's approval, and then applies the Job's result", async () => {
    await finishJob(SHOP);
    const waiting = await waitForRun('failover', (status) =>
      JSON.stringify(status).includes('Switch to the new primary?'),
    );
    expect(waiting.phase, waiting.message).toBe('Running');
    expect(await readPrimary()).toBe('db-a');
    await site.colleague.shell(`drover approve failover --yes ${IN_SHOP}`);
    expect(await waitForRun('failover')).toMatchObject({ phase: 'Succeeded' });
    expect(await readPrimary()).toBe('db-b');
  });

  it("the report names the approver, and verifies with the cluster's key", async () => {
    await poll(
      () => site.operator.kube.list({ apiVersion: API_VERSION, kind: 'DRReport' }, { namespace: SHOP }),
      ({ items }) => items.length === 2,
    );
    await drover('report get failover --dir evidence');
    expect(await site.operator.shell('cat evidence/report.json')).toContain('"colleague"');
    await drover('report verify evidence');
  });

  it('a revert restores the ConfigMap and deletes the Job', async () => {
    await drover('revert failover --yes --watch');
    expect(await readPrimary()).toBe('db-a');
    expect(await site.admin.shell(`kubectl get jobs -n ${SHOP} -o name`)).toBe('');
  });

  it("the API server denied no request of Drover's accounts", async () => {
    expect(await listDeniedRequests()).toEqual([]);
  });
}
