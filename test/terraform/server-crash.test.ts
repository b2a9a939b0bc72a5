/** Every acknowledged state survives a kill -9 of the server or its database during writes (T16.4). */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { DIGEST_HEADER } from '../../api/terraform/operation/operation.js';
import type { Keyring } from '../../runtime/encryption/keyring.js';
import { mintServerToken, type TokenBearer } from '../../runtime/terraform/server-tokens.js';
import type { PinnedRunTask } from '../../api/terraform/run-pin.js';
import type { TaskRequestFacts } from '../../api/terraform/run-task.js';
import { startPostgres, type TestPostgres } from './support/postgres-server.js';
import {
  createRequestSender,
  digestOf,
  expectOk,
  writeTestKeyring,
  openTestKeyring,
  type SendServerRequest,
  type TestStateServer,
} from './support/state-server.js';
import { uploadPlan, seedRun, prepareApply } from './support/runs.js';
import { ServerExitedError, startServerProcess, type ServerProcess } from './support/server-process.js';

let folder: string;
let keyring: Keyring;
let settings: Record<string, string>;
let running: ServerProcess | undefined;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-server-'));
  const keys = await writeTestKeyring(folder);
  keyring = await openTestKeyring(keys);
  settings = { DROVER_STORE_KEYS: keys };
});
afterEach(async () => {
  await running?.kill();
  running = undefined;
  await rm(folder, { recursive: true, force: true });
});

async function start(): Promise<Pick<TestStateServer, 'as' | 'bridge' | 'worker'>> {
  running = await startServerProcess(settings);
  const { url } = running;
  const as = (bearer: TokenBearer): SendServerRequest =>
    createRequestSender(url, () => mintServerToken(keyring, bearer));
  return { as, bridge: as({ purpose: 'bridge', id: '' }), worker: as({ purpose: 'worker', id: '' }) };
}

const RUNNER = { hostId: 'host-1', bootId: 'b', pid: 1, startTime: '1' };
const ENGINE = { name: 'terraform', version: '1.11.4', digest: 'e'.repeat(64) };

/** Builds a state of about 100 KB with unique content. */
function buildState(serial: number): Buffer {
  const filling = randomBytes(50_000).toString('hex');
  return Buffer.from(
    JSON.stringify({
      version: 4,
      terraform_version: '1.11.4',
      serial,
      lineage: 'l',
      outputs: {},
      resources: [],
      filling,
    }),
  );
}

/** Begins an apply with a fake runner. @returns the operation ID */
async function beginApply(
  server: Pick<TestStateServer, 'as' | 'bridge' | 'worker'>,
  workspace: string,
): Promise<string> {
  const own = server as TestStateServer;
  const run = await seedRun(own, workspace, { archive: Buffer.from('a'), variables: Buffer.from('[]') });
  const plan = { hasChanges: true, add: 1, change: 0, destroy: 0, resources: [], resourceCount: 0 };
  await uploadPlan(own, run, {
    artefacts: new Map([['planFile', Buffer.from('plan')]]),
    result: {
      operation: '',
      kind: 'plan',
      runner: RUNNER,
      engine: ENGINE as never,
      step: 'saving_plan',
      end: { kind: 'engine', end: { kind: 'exited', code: 2 } },
      plan: { ...plan, outputs: [], drifted: [], driftedCount: 0 },
      diagnostics: [],
      moves: [],
      inDoubt: [],
      inDoubtCount: 0,
      leftProcesses: 0,
    },
  });
  const { operation } = await prepareApply(own, run);
  const { id, lineage, serial } = operation;
  const nonce = randomBytes(32).toString('hex');
  const begin = { nonce, runner: RUNNER, engine: ENGINE, lineage, serial };
  await expectOk(server.as({ purpose: 'operation', id })('POST', `/ops/v1/${id}/begin`, begin));
  return id;
}

/** Writes states sequentially until a request fails. @returns the last acknowledged serial */
async function writeUntilFailure(
  ask: SendServerRequest,
  id: string,
  { from, acknowledged }: { from: number; acknowledged: () => void },
): Promise<number> {
  for (let serial = from; ; serial += 1) {
    try {
      const state = buildState(serial);
      await expectOk(ask('PUT', `/ops/v1/${id}/state`, state, { [DIGEST_HEADER]: digestOf(state) }));
      await expectOk(ask('POST', `/ops/v1/${id}/state`, { digest: digestOf(state) }));
      acknowledged();
    } catch {
      return serial - 1;
    }
  }
}

/** Reads the newest final state in full and returns its serial. */
async function newestSerial(ask: SendServerRequest, workspace: string): Promise<number> {
  const { status, bytes } = await ask('GET', `/state/v1/${workspace}`);
  if (status === 204) return 0;
  expect(status).toBe(200);
  return (JSON.parse(bytes.toString('utf8')) as { serial: number }).serial;
}

/** Calls `kill` during writes, `rounds` times, and checks after each that no acknowledged state was lost. */
async function killDuringWrites(
  rounds: number,
  kill: () => Promise<void>,
  restore: () => Promise<void>,
): Promise<void> {
  const workspace = randomUUID();
  let server = await start();
  const id = await beginApply(server, workspace);
  let last = 0;
  for (let round = 0; round < rounds; round += 1) {
    const as = server.as({ purpose: 'operation', id });
    let writing: Promise<number> | undefined;
    await new Promise<void>((first) => {
      writing = writeUntilFailure(as, id, { from: last + 1, acknowledged: first });
    });
    await sleep(Math.random() * 250);
    await kill();
    const acknowledged = (await writing) ?? 0;
    await restore();
    server = await pollFor('a server', () => (running === undefined ? start() : server));
    const found = await pollFor('the store', () =>
      newestSerial(server.worker, workspace).catch(() => undefined),
    );
    // One unacknowledged write may also have been stored.
    expect(found).toBeGreaterThanOrEqual(acknowledged);
    expect(found).toBeLessThanOrEqual(acknowledged + 1);
    expect(acknowledged).toBeGreaterThan(last);
    last = found;
  }
}

async function killServer(): Promise<void> {
  await running?.kill();
  running = undefined;
}

describe('on files', () => {
  beforeEach(() => {
    settings.DROVER_STORE_DIR = join(folder, 'store');
  });

  it('a server that is killed again and again loses no state that it has acknowledged [T9.1] [T16.4]', async () => {
    await killDuringWrites(5, killServer, () => Promise.resolve());
  });

  it('serves run tasks on a separate public listener, and keeps their results across a crash [T2.2] [T10.4]', async () => {
    const publicUrl = 'https://tasks.example.org';
    Object.assign(settings, { DROVER_PUBLIC_URL: publicUrl, DROVER_PUBLIC_PORT: '0' });
    const { bridge, worker } = await start();
    const task = {
      name: 'scan',
      namespace: 'iac',
      endpointUrl: 'http://127.0.0.1:9/',
      stages: ['pre_plan'],
      enforcementLevel: 'mandatory',
      enabled: true,
      overridable: false,
      timeoutSeconds: 600,
      maxRunSeconds: 3600,
    } satisfies PinnedRunTask;
    const inputs = { archive: Buffer.from('a'), variables: Buffer.from('[]'), pin: { tasks: [task] } };
    const run = await seedRun({ bridge, worker } as TestStateServer, randomUUID(), inputs);
    expect(await expectOk(bridge('GET', '/tasks/v1'))).toEqual({ publicUrl });
    const path = `/runs/v1/${run}/tasks/pre_plan`;
    const { request } = await expectOk(worker('POST', `${path}/scan/call`, {}));
    const { callbackUrl, token } = request as TaskRequestFacts;
    expect(callbackUrl.startsWith(`${publicUrl}/api/v2/task-results/taskrs-`)).toBe(true);
    const sendCallback = async (): Promise<number> => {
      const { pathname } = new URL(callbackUrl);
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
      const body = '{"status":"passed"}';
      return (await fetch(`${running!.publicUrl}${pathname}`, { method: 'PATCH', headers, body })).status;
    };
    expect(await sendCallback()).toBe(200);
    expect((await fetch(`${running!.publicUrl}/runs/v1/${run}/pin`)).status).toBe(404);
    await running!.kill();
    // The acknowledged result survived, and repeating the callback is still idempotent.
    const after = await start();
    expect(await expectOk(after.worker('GET', path))).toMatchObject({ results: [{ status: 'passed' }] });
    expect(await sendCallback()).toBe(200);
  });

  it('rejects a public URL that would expose tokens, and a non-loopback listener without a certificate [T2.2]', async () => {
    for (const [more, expected] of [
      [{ DROVER_PUBLIC_URL: 'http://tasks.example.org' }, /--public-url .* must be https/],
      [{ DROVER_PUBLIC_URL: 'https://tasks.example.org/a' }, /--public-url .* without a path/],
      [{ DROVER_PUBLIC_HOST: '0.0.0.0' }, /--public-host 0\.0\.0\.0 is not a loopback address/],
      [{ DROVER_PUBLIC_TLS_CERT: '/x' }, /--public-tls-cert and --public-tls-key must be set together/],
    ] as const)
      await expect(startServerProcess({ ...settings, ...more })).rejects.toThrow(expected);
  });

  it('a second server exits and names the process that holds the store [T9.1]', async () => {
    await start();
    const second = await startServerProcess(settings).catch((error: unknown) => error);
    expect(second).toBeInstanceOf(ServerExitedError);
    expect((second as ServerExitedError).code).toBe(1);
    expect((second as ServerExitedError).message).toMatch(/in use by process \d+/);
  });

  it('a server does not start with a different key than the store was written with, and names the key [T9.1]', async () => {
    await start();
    expect(await running!.stop()).toBe(0);
    running = undefined;
    const other = await mkdtemp(join(folder, 'other-'));
    const ended = await startServerProcess({
      ...settings,
      DROVER_STORE_KEYS: await writeTestKeyring(other),
    }).catch((error: unknown) => error);
    expect(ended).toMatchObject({ code: 1, message: expect.stringMatching(/k1\W+ differs from the key/) });
  });
});

describe('in PostgreSQL', () => {
  let postgres: TestPostgres;
  beforeEach(async () => {
    postgres = await startPostgres();
    settings.DROVER_STORE_URL = await postgres.database();
  });
  afterEach(() => postgres.close());

  it('a server that is killed again and again loses no state that it has acknowledged [T9.1] [T16.4]', async () => {
    await killDuringWrites(5, killServer, () => Promise.resolve());
  });

  it('a database that is killed repeatedly loses no acknowledged state [T16.4]', async () => {
    await killDuringWrites(3, postgres.kill, postgres.start);
  });
});
