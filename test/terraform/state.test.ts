/** State access for users: the engine's `http` backend against the server, with tokens from a real cluster (T9.2). */
import { execFile } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { reviewCaller } from '../../kube/caller.js';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { createUserReviewer } from '../../components/terraform/server/auth/callers.js';
import { unique } from '../support/stack.js';
import { servers } from '../support/servers.js';
import {
  expectOk,
  startTestStateServer,
  type SendServerRequest,
  type TestStateServer,
} from './support/state-server.js';
import { findLocalTerraform } from './support/runner-env.js';
import { seedRun, takeSlot } from './support/runs.js';

const RBAC = 'rbac.authorization.k8s.io';
let folder: string;
let kube: KubeClient;
let server: TestStateServer;
let namespace: string;
/** Tokens of three users: `operator` has all permissions, `planner` cannot unlock, and `stranger` has none. */
let operator: string;
let planner: string;
let stranger: string;
let workspace: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-states-'));
  kube = createKubeClient(loadKubeConfig({ file: servers.kubeconfig }));
  namespace = unique('iac');
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const state = { apiGroups: ['iac.drover.dev'], resources: ['workspaces/state'], verbs: ['get', 'update'] };
  const unlock = { apiGroups: ['iac.drover.dev'], resources: ['workspaces'], verbs: ['unlock'] };
  operator = await createAccountToken('operator', [state, unlock]);
  planner = await createAccountToken('planner', [state]);
  stranger = await createAccountToken('stranger', []);
  server = await startTestStateServer({
    folder,
    reviewPerson: createUserReviewer((token, options) => reviewCaller(kube, token, options)),
  });
});
afterAll(async () => {
  await server.close();
  await rm(folder, { recursive: true, force: true });
});
beforeEach(async () => {
  workspace = randomUUID();
  await expectOk(server.bridge('PUT', `/state/v1/${workspace}/workspace`, { namespace, name: 'network' }));
});

/** Creates a service account with permissions on the workspace `network`, and returns a token for it. */
async function createAccountToken(
  name: string,
  rules: object[],
  audience = 'drover-server',
): Promise<string> {
  const metadata = { name, namespace };
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  await kube.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'Role',
    metadata,
    rules: rules.map((rule) => ({ ...rule, resourceNames: ['network'] })),
  });
  await kube.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: RBAC, kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  return freshToken(name, audience);
}

async function freshToken(account: string, audience?: string): Promise<string> {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`,
    body: {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: audience === undefined ? {} : { audiences: [audience] },
    },
  });
  return status.token;
}

/** Initializes the engine in a new directory, with the workspace as its backend. */
async function initEngine(text: string, token = operator) {
  const { path } = await findLocalTerraform();
  const work = await mkdtemp(join(folder, 'work-'));
  const address = `${server.url}/state/v1/${workspace}`;
  await writeFile(
    join(work, 'backend.tf'),
    `terraform {\n  backend "http" {\n    address = "${address}"\n    lock_address = "${address}"\n    unlock_address = "${address}"\n    retry_max = 0\n  }\n}\n`,
  );
  await writeFile(join(work, 'main.tf'), text);
  const run = (...args: string[]): Promise<{ code: number; out: string }> =>
    new Promise((resolve) => {
      const env = {
        PATH: process.env.PATH,
        HOME: work,
        TF_IN_AUTOMATION: '1',
        TF_INPUT: '0',
        CHECKPOINT_DISABLE: '1',
        TF_HTTP_USERNAME: 'drover',
        TF_HTTP_PASSWORD: token,
      };
      execFile(path, args, { cwd: work, env }, (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), out: stdout + stderr });
      });
    });
  const { code, out } = await run('init', '-no-color');
  if (code !== 0) throw new Error(out);
  return { run, work };
}

const DATA = (name: string, input: string): string =>
  `resource "terraform_data" "${name}" {\n  input = ${input}\n}\n`;

const asUser = (token = operator): SendServerRequest => {
  const ask = server.withToken(token);
  return (method, path, body, headers) => ask(method, `/state/v1/${workspace}${path}`, body, headers);
};
const stateText = (serial: number, more: object = {}): string =>
  JSON.stringify({
    version: 4,
    terraform_version: '1.11.4',
    serial,
    lineage: 'l',
    outputs: {},
    resources: [],
    ...more,
  });
/** Stores a state as an engine does. */
async function post(
  text: string,
  id: string,
  token = operator,
): Promise<{ status: number; body: Record<string, unknown> }> {
  const response = await fetch(`${server.url}/state/v1/${workspace}?ID=${id}`, {
    method: 'POST',
    headers: {
      authorization: `Basic ${Buffer.from(`x:${token}`).toString('base64')}`,
      'content-md5': createHash('md5').update(text).digest('base64'),
    },
    body: text,
  });
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}

describe("a user's own engine [T9.2]", () => {
  it('plans, applies, edits and destroys against the server, which stores each state as a version', async () => {
    const { run } = await initEngine(DATA('big', '9007199254740993') + DATA('b', '1'));
    expect(await run('apply', '-auto-approve', '-no-color')).toMatchObject({
      code: 0,
      out: expect.stringContaining('2 added'),
    });
    expect(await run('plan', '-detailed-exitcode')).toMatchObject({ code: 0 });
    expect((await run('state', 'rm', 'terraform_data.b')).code).toBe(0);
    expect((await run('state', 'list')).out.trim()).toBe('terraform_data.big');
    const { bytes } = await asUser()('GET', '');
    expect(bytes.toString('utf8')).toContain('9007199254740993');
    const { versions } = (await expectOk(asUser()('GET', '/versions'))) as {
      versions: { kind: string; serial: number; resourceCount: number; by: { user: string } }[];
    };
    expect(versions.every(({ kind }) => kind === 'final')).toBe(true);
    expect(versions.at(-1)).toMatchObject({
      resourceCount: 1,
      by: { user: `system:serviceaccount:${namespace}:operator` },
    });
    expect((await run('apply', '-destroy', '-auto-approve')).code).toBe(0);
    expect((await server.store.slots.slot(workspace)).held).toBeUndefined();
  });

  it("fails on a held lock and reports the holder, and force-unlock releases a user's lock but never a run's", async () => {
    const { run } = await initEngine(DATA('a', '1'));
    await expectOk(asUser()('LOCK', '', { ID: 'mine', Who: 'me', Operation: 'thinking' }));
    const waited = await run('plan', '-no-color');
    expect(waited.code).toBe(1);
    // The engine prints only the lock ID. The server's response has the other details.
    expect(waited.out).toContain('ID=mine');
    expect((await asUser()('LOCK', '', { ID: 'other' })).body).toMatchObject({
      ID: 'mine',
      Operation: 'thinking',
      Who: `system:serviceaccount:${namespace}:operator`,
    });
    expect((await run('force-unlock', '-force', 'mine')).code).toBe(0);
    expect((await run('apply', '-auto-approve')).code).toBe(0);

    const holder = await seedRun(server, workspace, {
      archive: Buffer.from('a'),
      variables: Buffer.from('[]'),
      pin: { namespace, workspaceName: 'network' },
    });
    await takeSlot(server, holder);
    const held = await run('plan', '-no-color');
    expect(held.out).toContain(`ID=${holder}`);
    expect((await run('force-unlock', '-force', holder)).code).toBe(1);
    expect((await server.store.slots.slot(workspace)).held).toMatchObject({ kind: 'run', holder });
  });

  it('saves its state to a file when the server rejects it, and pushes it later', async () => {
    const { run, work } = await initEngine(DATA('a', '1'));
    await run('apply', '-auto-approve');
    await writeFile(join(work, 'main.tf'), DATA('a', '2'));
    // The lock is removed during the apply.
    await writeFile(
      join(work, 'slow.tf'),
      'resource "terraform_data" "slow" {\n  provisioner "local-exec" {\n    command = "touch started; sleep 3"\n  }\n}\n',
    );
    const applying = run('apply', '-auto-approve', '-no-color');
    for (let n = 0; n < 600 && !(await fileExists(join(work, 'started'))); n += 1) await tick();
    await expectOk(asUser()('UNLOCK', ''));
    expect((await applying).code).toBe(1);
    expect(await fileExists(join(work, 'errored.tfstate'))).toBe(true);
    expect((await run('state', 'push', 'errored.tfstate')).code).toBe(0);
    expect((await run('state', 'list')).out).toContain('terraform_data.slow');
  });
});

const fileExists = (path: string): Promise<boolean> =>
  readFile(path).then(
    () => true,
    () => false,
  );
const tick = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 20));

describe('authorization [T2.1] [T9.2]', () => {
  it('rejects a token for another audience, or from a user without permission', async () => {
    const asked = async (token: string): Promise<number> => (await asUser(token)('GET', '')).status;
    expect(await asked(await freshToken('operator'))).toBe(401);
    expect(await asked(await freshToken('operator', 'somebody-else'))).toBe(401);
    expect(await asked('no.token.at-all')).toBe(401);
    expect(await asked(stranger)).toBe(403);
    expect(await asked(planner)).toBe(204);
  });

  it('a permission on one workspace grants nothing on another, whichever UID is requested', async () => {
    const foreign = randomUUID();
    await expectOk(server.bridge('PUT', `/state/v1/${foreign}/workspace`, { namespace, name: 'database' }));
    const ask = server.withToken(operator);
    expect((await ask('GET', `/state/v1/${foreign}`)).status).toBe(403);
    expect((await ask('GET', `/state/v1/${randomUUID()}`)).status).toBe(404);
    expect((await ask('PUT', `/state/v1/${foreign}/workspace`, { namespace, name: 'network' })).status).toBe(
      403,
    );
  });

  it('a state cannot be deleted, and server tokens cannot store one through this route', async () => {
    expect((await asUser()('DELETE', '')).status).toBe(405);
    for (const ask of [server.bridge, server.worker])
      expect((await ask('POST', `/state/v1/${workspace}?ID=x`, {})).status).toBe(403);
  });

  it('forcing a lock, or locking during a recovery to repair the state, requires the unlock verb', async () => {
    await expectOk(asUser()('LOCK', '', { ID: 'mine' }));
    expect((await asUser(planner)('UNLOCK', '')).status).toBe(403);
    expect((await asUser(planner)('UNLOCK', '', { ID: 'other' })).status).toBe(409);
    await expectOk(asUser()('UNLOCK', ''));
    const { slots } = server.store;
    const run = randomUUID();
    const { turn } = await slots.slot(workspace);
    await slots.grant(workspace, { run, turn, reconcile: false });
    await slots.release(workspace, {
      run,
      turn: turn + 1,
      decide: () => ({ kind: 'recovery', reason: 'RunnerLost' }),
    });
    expect((await asUser(planner)('LOCK', '', { ID: 'p' })).body).toMatchObject({
      Operation: 'recovery',
      Info: 'RunnerLost',
    });
    await expectOk(asUser()('LOCK', '', { ID: 'o' }));
    expect((await post(stateText(1), 'o')).status).toBe(200);
    await expectOk(asUser()('UNLOCK', '', { ID: 'o' }));
    expect((await slots.slot(workspace)).held).toMatchObject({ kind: 'recovery', holder: run });
  });

  it('another user cannot use a lock by knowing its ID', async () => {
    await expectOk(asUser()('LOCK', '', { ID: 'mine' }));
    const other = asUser(planner);
    expect((await other('LOCK', '', { ID: 'mine' })).status).toBe(423);
    expect((await post(stateText(1), 'mine', planner)).body).toMatchObject({
      error: { reason: 'NotHolder' },
    });
    expect((await other('UNLOCK', '', { ID: 'mine' })).status).toBe(403);
  });

  it('a locked workspace denies state locks and reports the reason [T3.2]', async () => {
    const facts = { namespace, name: 'network', locked: { reason: 'maintenance window' } };
    await expectOk(server.bridge('PUT', `/state/v1/${workspace}/workspace`, facts));
    const { status, body } = await asUser()('LOCK', '', { ID: 'mine' });
    expect(status).toBe(423);
    expect(body).toMatchObject({ Info: 'maintenance window' });
  });
});

describe('storing a state [T9.2] [T8.5]', () => {
  beforeEach(async () => {
    await expectOk(asUser()('LOCK', '', { ID: 'mine' }));
  });

  it('requires a complete state, a matching digest, the lock, and a higher serial or identical bytes', async () => {
    expect((await post(stateText(1), 'mine')).status).toBe(200);
    expect((await post(stateText(1), 'mine')).status).toBe(200);
    const refused = async (text: string, id = 'mine'): Promise<[number, unknown]> => {
      const { status, body } = await post(text, id);
      return [status, (body.error as { reason: string }).reason];
    };
    expect(await refused(stateText(1, { check_results: [] }))).toEqual([409, 'StateRefused']);
    expect(await refused(stateText(0))).toEqual([409, 'StateRefused']);
    expect(await refused(stateText(2, { lineage: 'other' }))).toEqual([409, 'StateRefused']);
    expect(await refused(stateText(2), 'yours')).toEqual([409, 'NotHolder']);
    expect(await refused('')).toEqual([409, 'StateRefused']);
    expect(await refused(stateText(2).slice(0, -1))).toEqual([409, 'StateRefused']);
    expect(await refused('{"version": 5}')).toEqual([409, 'StateRefused']);
    const wrong = await asUser()('POST', '?ID=mine', { a: 1 }, { 'content-md5': 'bm90IGl0' });
    expect(wrong.body).toMatchObject({ error: { message: expect.stringContaining('Content-MD5') } });
    expect(await server.store.versions.list(workspace)).toHaveLength(1);
  });

  it('a rollback restores the old bytes and changes only the serial [T9.3]', async () => {
    // Whitespace, key order and a number that a JSON round trip would not preserve.
    const old = `{"version": 4, "serial":   9 ,"lineage":"l","terraform_version":"1.11.4","outputs":{"n":{"value":9007199254740993.10,"type":"number"}}, "resources":[]}\n`;
    await post(old, 'mine');
    await post(stateText(99), 'mine');
    const [first] = await server.store.versions.list(workspace);
    const back = await expectOk(asUser()('POST', `/rollback?version=${first!.n}&ID=mine`));
    expect(back).toMatchObject({ serial: 100, rollbackOf: first!.n, kind: 'final' });
    const { bytes } = await asUser()('GET', '');
    expect(bytes.toString('utf8')).toBe(old.replace('   9 ,', '   100 ,'));
    expect((await asUser()('POST', `/rollback?version=${first!.n}&ID=other`)).status).toBe(409);
    expect((await asUser()('POST', '/rollback?version=12345&ID=mine')).status).toBe(404);
    const whole = await asUser()('GET', `/versions/${first!.n}`);
    expect(whole.bytes.toString('utf8')).toBe(old);
  });
});
