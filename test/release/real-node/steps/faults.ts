/** Commands whose worker or connection is lost. Each start of a command adds a line to a file in its pod. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { poll } from '../../../support/poll.js';
import { createPlan, SHOP, site, startRun, SYSTEM } from '../site.js';
import { createName, findWorkerPid, waitForAction } from './runs.js';

const WEBHOOK_PORT = 9443;
const LOST = { phase: 'Failed', reason: 'CommandResultLost', effect: 'Unknown' };
const DONE = { phase: 'Succeeded', effect: 'Done', outputs: { values: { reply: 'done' } } };
const TARGET = { kubeconfigSecretRef: { name: 'remote' } };

/** The action has the default retries, none of which may start the command again. */
async function createCommand(rest: string, more: object = {}, namespace = 'apps'): Promise<string> {
  const name = createName();
  await createPlan(name, {
    type: 'Exec',
    target: namespace === 'remote' ? TARGET : undefined,
    exec: {
      pod: { namespace, name: 'web-0' },
      command: ['sh', '-c', `echo >> /tmp/${name}; ${rest}`],
      ...more,
    },
    outputs: { reply: 'stdout' },
  });
  return name;
}

/** Waits for a node that is restarting. */
async function countStarts(name: string, namespace = 'apps'): Promise<number> {
  const { out } = await poll(
    () => site.admin.run(`kubectl exec -n ${namespace} web-0 -- sh -c 'cat /tmp/${name} | wc -l'`),
    ({ code }) => code === 0,
  );
  return Number(out);
}

async function startCommand(name: string, namespace?: string): Promise<void> {
  await startRun(name);
  await poll(
    () => countStarts(name, namespace),
    (count) => count > 0,
  );
}

/** A new pod avoids the kubelet's growing delay between restarts. */
export async function killWorker(pid: number): Promise<void> {
  await site.admin.shell(`
    kill -KILL ${pid}
    kubectl delete pods -n ${SYSTEM} -l app.kubernetes.io/component=worker --now
    kubectl rollout status -n ${SYSTEM} deployment/drover-worker`);
}

async function registerWebhook(): Promise<void> {
  const caBundle = await readFile(join(site.node.folder, 'pki/ca.crt'), 'base64');
  const webhook = {
    name: 'freeze.drover.test',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy: 'Ignore',
    clientConfig: { url: `https://127.0.0.1:${WEBHOOK_PORT}`, caBundle },
    rules: [
      { apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE', 'UPDATE'] },
    ],
    matchConditions: [{ name: 'marker', expression: 'request.name.startsWith("drover-command-")' }],
  };
  const input = JSON.stringify({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'freeze' },
    webhooks: [webhook],
  });
  await site.admin.shell('kubectl apply -f -', { input });
}

async function readMarkerState(name: string): Promise<string> {
  const record = await site.admin.shell(`
    uid=$(kubectl get drpx ${name} -n ${SHOP} -o jsonpath={.metadata.uid})
    kubectl get secrets -n ${SHOP} -o name | grep "drover-command-$uid" |
      xargs -r kubectl get -n ${SHOP} -o 'jsonpath={.data.record\\.json}'`);
  return record === '' ? 'absent' : (JSON.parse(atob(record)) as { state: string }).state;
}

export function testWorkerKills(): void {
  it.each([
    { point: 'before its claim', write: 'CREATE deny', marker: 'absent', starts: 1, result: DONE },
    { point: 'after its claim', write: 'CREATE allow', marker: 'started', starts: 0, result: LOST },
    {
      point: 'before it stores the result',
      write: 'UPDATE deny',
      marker: 'started',
      starts: 1,
      result: LOST,
    },
    { point: 'after it stores the result', write: 'UPDATE allow', marker: 'ended', starts: 1, result: DONE },
  ])(
    '$point starts the command at most once, with effect $result.effect [S11.5]',
    async ({ write, marker, starts, result }) => {
      await registerWebhook();
      const [name, pid] = await Promise.all([createCommand('echo done'), findWorkerPid()]);
      await Promise.all([
        site.admin.shell(`node fixtures/steps/freeze-worker.js ${WEBHOOK_PORT} ${pid} ${write} ${name}`),
        poll(() => existsSync(join(site.node.folder, name))).then(() => startRun(name)),
      ]);
      await poll(
        () => readMarkerState(name),
        (state) => state === marker,
      );
      await killWorker(pid);
      expect(await waitForAction(name)).toMatchObject(result);
      expect(await countStarts(name)).toBe(starts);
    },
  );

  it('during a command starts it again only if it is idempotent', async () => {
    const file = `/tmp/${createName()}`;
    const once = await createCommand('sleep 600');
    const again = await createCommand(`mkdir ${file} && sleep 600; echo done`, { idempotent: true });
    await Promise.all([startCommand(once), startCommand(again)]);
    await killWorker(await findWorkerPid());
    expect([await waitForAction(once), await waitForAction(again)]).toMatchObject([LOST, DONE]);
    expect([await countStarts(once), await countStarts(again)]).toEqual([1, 2]);
  });
}

/** A restarted kubelet reports pods as not ready until it has probed them, which would reject the next test's plans. */
async function keepAdmissionReachable(): Promise<void> {
  const patch = JSON.stringify({ spec: { publishNotReadyAddresses: true } });
  await site.admin.shell(`kubectl patch service drover-webhook -n ${SYSTEM} -p '${patch}'`);
}

const VARIANTS = [{}, { stdin: 'x' }];

export function testBrokenConnections(): void {
  it.each(['kubelet', 'containerd', 'kube-apiserver'] as const)(
    'because %s is killed proves no success [S11.4]',
    async (daemon) => {
      await keepAdmissionReachable();
      const commands = await Promise.all(
        ['apps', 'remote'].flatMap((namespace) =>
          VARIANTS.map(async (variant) => {
            const name = await createCommand('sleep 600; echo done', variant, namespace);
            await startCommand(name, namespace);
            return { name, namespace };
          }),
        ),
      );
      const call = await startSlowCall();
      await site.node.crash(daemon);
      await countStarts(call);
      for (const { name, namespace } of commands) {
        const action = await waitForAction(name);
        expect.soft(action, action.message).toMatchObject(LOST);
        expect(await countStarts(name, namespace)).toBe(1);
      }
      const answer = await waitForAction(call);
      expect(answer.phase, answer.message).toBe('Failed');
    },
  );
}

/** Starts a Service call whose response has no length, and stops halfway. */
async function startSlowCall(): Promise<string> {
  const name = createName();
  await createPlan(name, {
    type: 'HTTP',
    retryPolicy: { limit: 0 },
    http: {
      service: { namespace: 'apps', name: 'web', port: 80 },
      path: `/cgi-bin/slow?${name}`,
      sensitive: false,
    },
    outputs: { body: 'response.body' },
  });
  await startCommand(name);
  return name;
}
