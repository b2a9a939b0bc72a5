/** Webhook certificates rotate under load without failing any request. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  createSelfSignedCertificateSource,
  TLS_SECRET,
} from '../../crd-bridge/webhook/certificate-source.js';
import type { Endpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { readState } from '../../local/data/state.js';
import { issueCertificate, createCertificateAuthority } from '../../runtime/keys/x509.js';
import { servers } from '../support/servers.js';
import { http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { restartDeadComponents } from '../support/stack-processes.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('certs');
});
afterAll(async () => {
  await restart();
  await stack.close();
});

/** Restarts the bridge without its TLS Secret, so that it issues new certificates. */
async function restart(environment: Record<string, string> = {}): Promise<void> {
  const { pids } = JSON.parse(await readFile(join(servers.dataDir, 'endpoints.json'), 'utf8')) as Endpoints;
  if (pids.bridge !== null) process.kill(pids.bridge, 'SIGKILL');
  await stack.kube.delete(secretKey);
  await restartDeadComponents(environment);
}

const secretKey = { apiVersion: 'v1', kind: 'Secret', namespace: 'drover-system', name: TLS_SECRET };
interface Secret {
  metadata: { name: string };
  data: Record<string, string>;
}
async function secret(): Promise<Secret> {
  const found = await stack.kube.get<Secret>(secretKey);
  if (found === undefined) throw new Error('the TLS Secret does not exist');
  return found;
}

it('shares one certificate among replicas that start at the same time', async () => {
  const lifetimes = { servingMs: 3_600_000, authorityMs: 36_000_000 };
  const sources = Array.from({ length: 5 }, () =>
    createSelfSignedCertificateSource({
      kube: stack.kube,
      namespace: stack.namespace,
      hosts: ['127.0.0.1'],
      lifetimes,
    }),
  );
  const served = await Promise.all(sources.map((source) => source.read()));
  expect(new Set(served.map(({ cert }) => cert)).size).toBe(1);
  // One replica finds the certificate due for renewal, and the others pick up the renewed one.
  const late = createSelfSignedCertificateSource({
    kube: stack.kube,
    namespace: stack.namespace,
    hosts: ['127.0.0.1'],
    lifetimes,
    now: () => new Date(Date.now() + 3_000_000),
  });
  const renewed = await late.read();
  expect(renewed.cert).not.toBe(served[0]?.cert);
  expect(renewed.caBundle).toBe(served[0]?.caBundle);
  expect((await sources[0]?.read())?.cert).toBe(renewed.cert);
});

it('renews, replaces and recreates certificates without failing a create', async () => {
  // Long enough for a busy machine, but short enough to see several renewals. Each happens at two thirds of the
  // lifetime.
  await restart({ DROVER_WEBHOOK_CERTIFICATE_LIFE: '9s' });
  const failures: string[] = [];
  const stop = new AbortController();
  let created = 0;
  const load = (async () => {
    while (!stop.signal.aborted) {
      await stack.workflow(unique('w'), { actions: [http('a', 'http://x/')] }).then(
        () => (created += 1),
        (error: unknown) => failures.push(String(error)),
      );
      await sleep(50);
    }
  })();
  const certificates = new Set<string | undefined>();
  const waitForCertificates = (wanted: number): Promise<unknown> =>
    poll(
      async () => certificates.add((await secret()).data['tls.crt']),
      (all) => all.size >= wanted,
    );
  await waitForCertificates(2);
  const countCas = async (): Promise<number> =>
    Buffer.from((await secret()).data['ca.crt'] ?? '', 'base64')
      .toString()
      .split('BEGIN').length - 1;
  expect(await countCas()).toBe(1);
  // A CA whose key is lost is replaced with a new one.
  await stack.kube.patch(secretKey, { data: { 'ca.key': '' } }, { kind: 'merge' });
  await poll(countCas, (count) => count === 2);
  await waitForCertificates(4);
  await stack.kube.delete(secretKey);
  await poll(
    () => stack.kube.get(secretKey),
    (found) => found !== undefined,
  );
  await waitForCertificates(6);
  stop.abort();
  await load;
  expect(failures).toEqual([]);
  expect(created).toBeGreaterThan(50);
});

it('recreates a deleted webhook configuration', async () => {
  const key = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    name: 'drover',
  };
  await stack.kube.delete(key);
  const back = await poll(
    () => stack.kube.get(key),
    (found) => found !== undefined,
  );
  expect(back).toMatchObject({ webhooks: expect.arrayContaining([expect.anything()]) });
});

it('reports an expired certificate file, and recovers without a restart when it is replaced', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'drover-webhook-'));
  const files = {
    DROVER_WEBHOOK_CERT: join(folder, 'tls.crt'),
    DROVER_WEBHOOK_KEY: join(folder, 'tls.key'),
    DROVER_WEBHOOK_CA: join(folder, 'ca.crt'),
  };
  const validFor = (ms: number) => ({
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + ms),
  });
  const ca = await createCertificateAuthority('of a test', validFor(3_600_000));
  const provide = async (ms: number): Promise<void> => {
    const { cert, key } = await issueCertificate(ca, {
      commonName: 'webhook',
      hosts: ['127.0.0.1'],
      usage: ['server'],
      validity: validFor(ms),
    });
    await writeFile(files.DROVER_WEBHOOK_CERT, cert);
    await writeFile(files.DROVER_WEBHOOK_KEY, key);
  };
  await writeFile(files.DROVER_WEBHOOK_CA, ca.cert);
  await provide(30_000);
  await restart(files);
  const port = (await readState(dataPaths(servers.dataDir).state))?.ports.bridgeHealth;
  const readiness = () => fetch(`http://127.0.0.1:${port}/readyz`);
  const unready = await poll(readiness, ({ ok }) => !ok);
  expect(await unready.text()).toMatch(/tls\.crt.* expired on .*: renew it/);
  await provide(3_000_000);
  await poll(readiness, ({ ok }) => ok);
  await stack.workflow(unique('w'), { actions: [http('a', 'http://x/')] });
});
