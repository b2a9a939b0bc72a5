/**
 * Actions that specify a site. Only the site's worker may connect to the name `localhost`, which distinguishes it from
 * the default worker.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { Action } from '../../api/plan/types.js';
import { respondsOk } from '../../local/network/responds-ok.js';
import { dataPaths } from '../../local/data/paths.js';
import { startDetached, stopProcess, waitReady, type ProcessSpec } from '../../local/processes/processes.js';
import { reservePort } from '../../scripts/test-port.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { identitySettings } from '../support/shipped-rbac.js';
import { actionAt, condition, http, openStack, poll, unique, type Stack } from '../support/stack.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  await stop('worker');
  await restartDeadComponents({}, { DROVER_EGRESS_DENY: 'localhost' });
  [stack, recorder] = await Promise.all([openStack('sites'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

/** @returns a function that kills the worker */
async function startSiteWorker(site: string, env = {}): Promise<() => void> {
  const paths = dataPaths(servers.dataDir);
  const port = await reservePort();
  const spec: ProcessSpec = {
    name: 'worker',
    command: process.execPath,
    args: ['dist/programs/worker.js', '--site', site],
    env: {
      ...identitySettings(servers.dataDir, 'worker'),
      TEMPORAL_ADDRESS: servers.temporal,
      TEMPORAL_NAMESPACE: servers.temporalNamespace,
      DROVER_HEALTH_PORT: String(port),
      DROVER_SEAL_RING: paths.sealKeyring,
      DROVER_EGRESS_ALLOW_LOOPBACK: 'true',
      ...env,
    },
    log: join(paths.logs, `${site}.log`),
    ready: () => respondsOk(`http://127.0.0.1:${port}/readyz`),
    readyTimeoutMs: 120_000,
  };
  const record = await startDetached(spec);
  onTestFinished(async () => {
    await stopProcess(record, 0);
  });
  await waitReady(spec, record);
  return () => process.kill(record.pid, 'SIGKILL');
}

async function execute(...actions: Action[]) {
  return stack.execute((await stack.simplePlan(unique('plan'), actions)).metadata.name);
}

const requests = (path: string, count: number) =>
  poll(
    () => Promise.resolve(recorder.of(path)),
    (all) => all.length >= count,
  );

it("a poll runs on the site's workers [S3.60] [S8.6]", async () => {
  const name = unique('site');
  await startSiteWorker(name);
  const url = `${recorder.url.replace('127.0.0.1', 'localhost')}/poll?fail=2`;
  const polling = { url, until: 'response.status == 200', interval: '200ms' };
  const ended = await stack.ended(
    await execute({ name: 'poll', type: 'HTTP', http: polling, site: { name } }),
  );
  expect(actionAt(ended, 0, 0, 0)?.message).toContain('after 3 requests');
});

it("a site's workers run and undo only the actions of that site [S3.60]", async () => {
  const name = unique('site');
  await startSiteWorker(name);
  const inside = recorder.url.replace('127.0.0.1', 'localhost');
  const ended = await stack.ended(
    await execute(
      http('near', `${inside}/near`, { site: { name }, rollback: http('undo', `${inside}/undo`) }),
      http('far', `${inside}/far`, { accept: ['NoRollback'] }),
    ),
  );
  expect([0, 1].map((n) => actionAt(ended, 0, 0, n)?.phase)).toEqual(['Succeeded', 'Failed']);
  await stack.ended(await stack.revert(ended));
  expect(['/near', '/far', '/undo'].map((path) => recorder.effects(path))).toEqual([1, 0, 1]);
});

it('a default worker runs an action that no site worker picked up in time [S3.60]', async () => {
  const site = { name: 'nowhere', fallbackAfter: '1s' };
  const manifest = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: fallen-back }';
  const ended = await stack.ended(
    await execute({
      name: 'write',
      type: 'KubernetesResource',
      site,
      resource: { operation: 'Apply', manifest },
    }),
  );
  expect(ended.status?.phase).toBe('Succeeded');
});

it.each([0, 1])(
  'the fallback keeps the key and the unknown effect of an attempt lost at a site after %i failures [S3.60]',
  async (refusals) => {
    const name = unique('site');
    const kill = await startSiteWorker(name);
    const path = `/${name}`;
    const execution = await execute(
      http('call', `${recorder.url}${path}?status=429&delay=3000`, {
        site: { name, fallbackAfter: '5s' },
        retryPolicy: { limit: refusals + 1, interval: '100ms' },
      }),
    );
    await requests(path, refusals + 1);
    kill();
    expect(actionAt(await stack.ended(execution), 0, 0, 0)).toMatchObject({
      phase: 'Failed',
      retryCount: refusals + 1,
    });
    // The lost attempt is not counted, and no later failure produces a new key.
    const keys = recorder.of(path).map(({ key }) => key);
    expect(keys.slice(refusals)).toEqual(Array(3).fill(keys[refusals]));
    expect(recorder.effects(path)).toBe(refusals + 1);
  },
);

it('without a fallback, a run reports which site it is waiting for, and can be cancelled [S3.60]', async () => {
  const execution = await execute(http('call', `${recorder.url}/never`, { site: { name: 'nowhere' } }));
  const waiting = await stack.until(
    execution,
    (now) => condition(now, 'Progressing')?.reason === 'NoSiteWorker',
  );
  expect(condition(waiting, 'Progressing')?.message).toContain('--site nowhere');
  await stack.kube.patch(
    {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace: stack.namespace,
      name: execution.metadata.name,
    },
    { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
    { kind: 'merge' },
  );
  expect((await stack.ended(execution)).status?.phase).toBe('Cancelled');
  expect(recorder.of('/never')).toEqual([]);
});

it('an invalid fallback duration is rejected [S3.60]', async () => {
  const action = http('call', recorder.url, { site: { name: 'north', fallbackAfter: '0s' } });
  await expect(execute(action)).rejects.toThrow('site.fallbackAfter: is "0s"; must be a duration from 1s');
});

it('an emergency step ends although its worker is cut off from the management cluster [S3.70]', async () => {
  const name = unique('site');
  const relay = await startRelay(parseKubeconfig(await readFile(servers.kubeconfig, 'utf8')));
  onTestFinished(relay.close);
  const file = join(servers.dataDir, `${name}.kubeconfig`);
  await writeFile(file, relay.kubeconfig);
  await startSiteWorker(name, { DROVER_KUBECONFIG: file });
  relay.fail('silent');
  const emergency = { timeout: '2s', retryLimit: 0, tolerateFailure: true };
  const wait = { for: { apiVersion: 'v1', kind: 'ConfigMap', name }, ready: true };
  await stack.simplePlan(name, [{ name, type: 'Wait', wait, site: { name }, emergency }]);
  expect(
    actionAt(await stack.ended(await stack.execute(name, { runMode: 'Emergency' })), 0, 0, 0),
  ).toMatchObject({
    reason: 'ToleratedInEmergency',
    unreachable: { kind: 'Site', name },
  });
});
