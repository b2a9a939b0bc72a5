/** `--log-api-tokens`: the server program, with tokens from a real cluster. */
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { operationId } from '../../api/terraform/operation/terms.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { createAccount } from '../support/accounts.js';
import { servers } from '../support/servers.js';
import { unique } from '../support/stack.js';
import { ONE_RESOURCE_PLAN } from './support/prebuilt-plans.js';
import { seedRun, uploadPlan } from './support/runs.js';
import { startServerProcess } from './support/server-process.js';
import { createRequestSender, expectOk, startTestStateServer } from './support/state-server.js';

const kube = createKubeClient(loadKubeConfig({ file: servers.kubeconfig }));
const namespace = unique('iac');
const [workspace, run] = [randomUUID(), randomUUID()];
const PATHS = {
  log: `/ops/v1/${operationId(run, { kind: 'plan', n: 1 })}/log/out`,
  planText: `/runs/v1/${run}/plan-text`,
  taskOutcomes: `/runs/v1/${run}/task-outcomes`,
  state: `/state/v1/${workspace}`,
  outputs: `/state/v1/${workspace}/outputs`,
};
const ALL_REJECTED = { log: 401, planText: 401, taskOutcomes: 401, state: 401, outputs: 401 };
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-api-tokens-'));
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const resources = ['terraformruns/log', 'workspaces/state', 'workspaces/outputs'];
  await createAccount(kube, { namespace, name: 'reader' }, [
    { apiGroups: ['iac.drover.dev'], resources, verbs: ['get'] },
  ]);
  await createAccount(kube, { namespace, name: 'stranger' }, []);
  const seeder = await startTestStateServer({ folder });
  await expectOk(seeder.bridge('PUT', `/state/v1/${workspace}/workspace`, { namespace, name: 'network' }));
  const inputs = { archive: Buffer.from('archive'), variables: Buffer.from('[]') };
  await seedRun(seeder, workspace, { ...inputs, run, pin: { namespace } });
  const artefacts = new Map([...ONE_RESOURCE_PLAN.artefacts, ['planText', Buffer.from('1 to add\n')]]);
  await uploadPlan(seeder, run, { ...ONE_RESOURCE_PLAN, artefacts });
  await seeder.close();
});
afterAll(async () => {
  await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespace });
  await rm(folder, { recursive: true, force: true });
});

async function createToken(account: string, audience?: string): Promise<string> {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`,
    body: { spec: audience === undefined ? {} : { audiences: [audience] } },
  });
  return status.token;
}

/** Starts the server. @returns a function that reads every path with a token, and returns the status codes */
async function startServer(settings: Record<string, string>) {
  const store = { DROVER_STORE_DIR: join(folder, 'store'), DROVER_STORE_KEYS: join(folder, 'keys') };
  const server = await startServerProcess({ ...store, ...settings });
  onTestFinished(async () => void (await server.stop()));
  return async (account: string, audience?: string): Promise<Record<string, number>> => {
    const token = await createToken(account, audience);
    const send = createRequestSender(server.url, () => Promise.resolve(token));
    const codes: Record<string, number> = {};
    for (const [name, path] of Object.entries(PATHS)) codes[name] = (await send('GET', path)).status;
    return codes;
  };
}

it('rejects API tokens by default [O10.12]', async () => {
  const readAll = await startServer({});
  expect(await readAll('reader')).toEqual(ALL_REJECTED);
  expect(await readAll('reader', 'drover-server')).toMatchObject({ log: 200, planText: 200 });
});

it('with --log-api-tokens, accepts API tokens for logs and plan text only, and still checks RBAC [O10.12]', async () => {
  const readAll = await startServer({ DROVER_LOG_API_TOKENS: 'true' });
  expect(await readAll('reader')).toEqual({ ...ALL_REJECTED, log: 200, planText: 200 });
  expect(await readAll('stranger')).toEqual({ ...ALL_REJECTED, log: 403, planText: 403 });
  expect(await readAll('reader', 'another-service')).toEqual(ALL_REJECTED);
  expect(await readAll('reader', 'drover-server')).toMatchObject({ log: 200, taskOutcomes: 200 });
});
