/** The server's internal routes: authorization and input validation (T2.3, T2.6, T7.1). */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  MAX_LOCK_FILE_BYTES,
  MAX_RESULT_BYTES,
  MAX_SYNC_BYTES,
  MAX_VARIABLES_BYTES,
} from '../../api/terraform/bounds.js';
import { DIGEST_HEADER, type OperationView } from '../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../api/terraform/operation/result.js';
import { storeCompleteState } from '../../components/terraform/server/state-reading.js';
import {
  digestOf,
  expectOk,
  startTestStateServer,
  type SendServerRequest,
  type TestStateServer,
} from './support/state-server.js';
import { uploadPlan, seedRun, prepareTestOperation, prepareApply, preparePlan } from './support/runs.js';

let folder: string;
let server: TestStateServer;
let workspace: string;
let run: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-server-'));
  server = await startTestStateServer({ folder });
});
afterAll(async () => {
  await server.close();
  await rm(folder, { recursive: true, force: true });
});
const INPUTS = { archive: Buffer.from('archive'), variables: Buffer.from('[]') };
beforeEach(async () => {
  workspace = randomUUID();
  run = await seedRun(server, workspace, INPUTS);
});

const asOperation = (id: string): SendServerRequest => server.as({ purpose: 'operation', id });
const getReason = async (asked: ReturnType<SendServerRequest>): Promise<string> => {
  const { status, body } = await asked;
  return status < 300 ? 'done' : (body.error as { reason: string }).reason;
};
const RUNNER = { hostId: 'host-1', bootId: 'b', pid: 1, startTime: '1' };
const ENGINE = { name: 'terraform' as const, version: '1.11.4', digest: 'e'.repeat(64) };
const sync = (more: object = {}) => ({ runner: RUNNER, step: 'planning', log: {}, moves: [], ...more });

function buildPlanResult(more: Partial<OperationResult> = {}): OperationResult {
  const plan = { hasChanges: true, add: 1, change: 0, destroy: 0, resources: [], resourceCount: 0 };
  return {
    operation: '',
    kind: 'plan',
    runner: RUNNER,
    engine: ENGINE,
    step: 'saving_plan',
    end: { kind: 'engine', end: { kind: 'exited', code: 2 } },
    plan: { ...plan, outputs: [], drifted: [], driftedCount: 0 },
    diagnostics: [],
    moves: [],
    inDoubt: [],
    inDoubtCount: 0,
    leftProcesses: 0,
    ...more,
  };
}
const PLAN = { result: buildPlanResult(), artefacts: new Map([['planFile', Buffer.from('plan')]]) };
const buildBeginRequest = (operation: { lineage: string; serial: number }, engine = ENGINE) => ({
  nonce: randomBytes(32).toString('hex'),
  runner: RUNNER,
  engine,
  lineage: operation.lineage,
  serial: operation.serial,
});

/** Reports the result of an apply as its runner does. */
const endApply = (id: string, more: Partial<OperationResult> = {}) => {
  const { plan: _, ...result } = buildPlanResult({ operation: id, kind: 'apply', step: 'saving_state' });
  const end = { kind: 'engine', end: { kind: 'exited', code: 0 } };
  return expectOk(asOperation(id)('PUT', `/ops/v1/${id}/result`, { ...result, end, ...more }));
};

/** Uploads a plan, permits it and begins the apply. */
async function startApply(of = run): Promise<{ id: string; turn: number }> {
  await uploadPlan(server, of, PLAN);
  const { operation } = await prepareApply(server, of);
  await expectOk(
    asOperation(operation.id)('POST', `/ops/v1/${operation.id}/begin`, buildBeginRequest(operation)),
  );
  const { turn } = await expectOk(server.worker('GET', `/runs/v1/${of}/slot`));
  return { id: operation.id, turn: turn as number };
}
const heldAfter = async (asked: ReturnType<SendServerRequest>): Promise<unknown> =>
  (((await expectOk(asked)).held ?? { kind: 'nobody' }) as { kind: string }).kind;
const release = (of: string, turn: number, more = {}) =>
  server.worker('POST', `/runs/v1/${of}/release`, { turn, ...more });
const free = (turn: number) => server.bridge('POST', `/state/v1/${workspace}/free`, { turn });
const LOST = { kind: 'lost', proof: { kind: 'noProcess', bootId: 'b' } };

describe('tokens [T2.3] [T2.6]', () => {
  it('rejects requests with a missing or invalid token', async () => {
    const { id } = (await preparePlan(server, run)).operation;
    const response = await fetch(`${server.url}/ops/v1/${id}`);
    expect(response.status).toBe(401);
    expect(await getReason(server.withToken('drover1.worker...x')('GET', `/ops/v1/${id}`))).toBe(
      'Unauthenticated',
    );
    expect((await server.worker('GET', '/somewhere/else')).status).toBe(404);
  });

  it('each token grants access only to its own routes', async () => {
    const { id } = (await preparePlan(server, run)).operation;
    const other = await seedRun(server, randomUUID(), INPUTS);
    const foreign = (await preparePlan(server, other)).operation.id;
    const pool = server.as({ purpose: 'pool', id: 'north' });
    const callers = {
      bridge: server.bridge,
      worker: server.worker,
      pool,
      own: asOperation(id),
      other: asOperation(foreign),
    };
    const permit = { planDigest: 'd'.repeat(64), answers: [] };
    const interrupt = { kind: 'interrupt', order: { by: 'request', reason: 'r' } };
    const released = { kind: 'lost', proof: { kind: 'released', by: 'b', reason: 'r' } };
    const cases: [method: string, path: string, body: unknown, allowed: (keyof typeof callers)[]][] = [
      ['PUT', `/runs/v1/${run}/permit`, permit, ['bridge']],
      ['PUT', `/runs/v1/${run}/pin`, {}, ['bridge']],
      ['POST', `/runs/v1/${run}/finish`, {}, ['bridge']],
      ['POST', `/ops/v1/${id}/control`, interrupt, ['bridge']],
      ['POST', `/ops/v1/${id}/revoke`, released, ['bridge']],
      ['PUT', `/state/v1/${workspace}/workspace`, {}, ['bridge']],
      ['POST', `/state/v1/${workspace}/free`, {}, ['bridge']],
      ['GET', `/runs/v1/${run}/pin`, undefined, ['bridge', 'worker']],
      ['POST', `/runs/v1/${run}/slot`, {}, ['worker']],
      ['POST', `/runs/v1/${run}/snapshot`, {}, ['worker']],
      ['POST', `/ops/v1/${id}/prepare`, {}, ['worker']],
      ['GET', `/ops/v1/${id}`, undefined, ['bridge', 'worker', 'own']],
      ['GET', `/ops/v1/${id}/state`, undefined, ['worker', 'own']],
      ['GET', `/ops/v1/${id}/artefact/variables`, undefined, ['worker', 'own']],
      ['POST', `/ops/v1/${id}/begin`, {}, ['own']],
      ['POST', `/ops/v1/${id}/sync`, {}, ['own']],
      ['GET', `/state/v1/${workspace}`, undefined, ['worker']],
    ];
    for (const [method, path, body, allowed] of cases) {
      const open: string[] = [];
      for (const [name, ask] of Object.entries(callers))
        if ((await getReason(ask(method, path, body))) !== 'Forbidden') open.push(name);
      expect([method, path, open]).toEqual([method, path, allowed]);
    }
  });

  it('a pool token grants access only to workspaces that use the pool', async () => {
    const pin = { executionMode: 'agent', agentPool: 'north', type: 'plan_only' } as const;
    const pooled = await seedRun(server, randomUUID(), { ...INPUTS, pin });
    const asked = { executionMode: 'agent', hostId: 'h' };
    const path = `/ops/v1/${pooled}-plan-1/prepare`;
    expect(await getReason(server.as({ purpose: 'pool', id: 'south' })('POST', path, asked))).toBe(
      'Forbidden',
    );
    expect(await getReason(server.worker('POST', path, asked))).toBe('Forbidden');
    expect(await getReason(server.as({ purpose: 'pool', id: 'north' })('POST', path, asked))).toBe('done');
    expect(await getReason(server.worker('POST', path, { ...asked, executionMode: 'local' }))).toBe(
      'Forbidden',
    );
  });

  it('the token returned by prepare is valid only for that operation', async () => {
    const { token, operation } = await preparePlan(server, run);
    expect(await getReason(server.withToken(token)('GET', `/ops/v1/${operation.id}`))).toBe('done');
    expect(await getReason(server.withToken(token)('GET', `/ops/v1/${run}-plan-2`))).toBe('Forbidden');
  });
});

describe('a run', () => {
  it('has no operations until it is pinned, and the first pin wins [T2.6] [T5.1]', async () => {
    const unknown = randomUUID();
    const asked = { executionMode: 'local', hostId: 'h' };
    expect(await getReason(server.worker('POST', `/ops/v1/${unknown}-plan-1/prepare`, asked))).toBe(
      'UnknownOperation',
    );
    expect(await getReason(server.worker('GET', `/ops/v1/${run}-plan-0`))).toBe('UnknownOperation');
    const pin = await expectOk(server.worker('GET', `/runs/v1/${run}/pin`));
    const changed = await expectOk(server.bridge('PUT', `/runs/v1/${run}/pin`, { ...pin, isDestroy: true }));
    expect(changed).toEqual(pin);
    const bad = await server.bridge('PUT', `/runs/v1/${run}/pin`, { ...pin, type: 'apply', targets: 'x' });
    expect(bad.status).toBe(400);
    expect(bad.body).toMatchObject({ error: { message: expect.stringMatching(/type: .*targets: /) } });
  });

  it('is planned only from its pin, its fetched inputs and the state at that time [T5.1]', async () => {
    const pin = { targets: ['a.b'], replace: ['c.d'], isDestroy: true, workdir: 'env', planTimeoutMs: 5000 };
    const other = await seedRun(server, workspace, { ...INPUTS, pin });
    const { operation, record } = await preparePlan(server, other);
    expect(operation).toEqual({
      id: `${other}-plan-1`,
      run: other,
      workspace,
      kind: 'plan',
      workdir: 'env',
      lineage: '',
      serial: 0,
      engine: { name: 'terraform', version: 'latest' },
      inputs: { archive: digestOf('archive'), variables: digestOf('[]') },
      plan: { mode: 'destroy', targets: ['a.b'], replace: ['c.d'] },
      mayBeApplied: true,
      timeoutMs: 5000,
    });
    expect(record.state).toBe('prepared');
    // Uploading different inputs later changes nothing.
    const late = server.worker('PUT', `/runs/v1/${other}/artefact/archive`, Buffer.from('other'));
    expect(await getReason(late)).toBe('OtherDigest');
    const snapshot = { archive: digestOf('x'), variables: digestOf('[]') };
    expect(await expectOk(server.worker('POST', `/runs/v1/${other}/snapshot`, snapshot))).toMatchObject({
      archive: digestOf('archive'),
    });
  });

  it('has no operations without a snapshot, and a snapshot requires its artifacts [T5.1]', async () => {
    const pin = { ...(await expectOk(server.worker('GET', `/runs/v1/${run}/pin`))), run: randomUUID() };
    await expectOk(server.bridge('PUT', `/runs/v1/${pin.run}/pin`, pin));
    const asked = { executionMode: 'local', hostId: 'h' };
    expect(await getReason(server.worker('POST', `/ops/v1/${pin.run}-plan-1/prepare`, asked))).toBe(
      'UnknownOperation',
    );
    const snapshot = { archive: digestOf('archive'), variables: digestOf('[]') };
    expect(await getReason(server.worker('POST', `/runs/v1/${pin.run}/snapshot`, snapshot))).toBe(
      'NotStored',
    );
  });

  it('applies its own plan only after a permit, and only with the engine that created the plan [T6.3] [T6.5] [T8.2]', async () => {
    await uploadPlan(server, run, PLAN);
    const { planDigest } = await expectOk(server.worker('GET', `/runs/v1/${run}/plan`));
    expect(planDigest).toMatch(/^[0-9a-f]{64}$/);
    await expect(prepareTestOperation(server, `${run}-apply`)).rejects.toThrow('NoPermit');
    const forged = { planDigest: 'f'.repeat(64), answers: [] };
    expect(await getReason(server.worker('PUT', `/runs/v1/${run}/permit`, forged))).toBe('Forbidden');
    await expectOk(server.bridge('PUT', `/runs/v1/${run}/permit`, { planDigest, answers: ['first'] }));
    expect(await expectOk(server.bridge('PUT', `/runs/v1/${run}/permit`, forged))).toMatchObject({
      answers: ['first'],
    });
    const { operation } = await prepareApply(server, run);
    expect(operation).toMatchObject({
      kind: 'apply',
      inputs: { planFile: digestOf('plan') },
      engine: { digest: ENGINE.digest },
    });
    const begin = (engine = ENGINE) =>
      getReason(
        asOperation(operation.id)(
          'POST',
          `/ops/v1/${operation.id}/begin`,
          buildBeginRequest(operation, engine),
        ),
      );
    expect(await begin({ ...ENGINE, digest: 'f'.repeat(64) })).toBe('NoPermit');
    expect(await begin()).toBe('done');
    expect(await begin()).toBe('OtherNonce');
  });

  it('cannot begin with a permit for another plan [T6.5]', async () => {
    await uploadPlan(server, run, PLAN);
    const { operation } = await prepareApply(server, run, { permitted: 'f'.repeat(64) });
    const begin = asOperation(operation.id)(
      'POST',
      `/ops/v1/${operation.id}/begin`,
      buildBeginRequest(operation),
    );
    expect(await getReason(begin)).toBe('NoPermit');
  });

  it('that only plans has no slot and no apply [T3.2]', async () => {
    const plain = await seedRun(server, workspace, { ...INPUTS, pin: { type: 'plan_only' } });
    expect(await getReason(server.worker('POST', `/runs/v1/${plain}/slot`, { turn: 1 }))).toBe('BadRequest');
    await uploadPlan(server, plain, PLAN);
    const asked = { executionMode: 'local', hostId: 'host-1' };
    expect(await getReason(server.worker('POST', `/ops/v1/${plain}-apply/prepare`, asked))).toBe(
      'UnknownOperation',
    );
  });

  it('uses the provider lock file of the last apply [T5.1]', async () => {
    const lock = Buffer.from('provider "x" {}');
    const artefacts = new Map([...PLAN.artefacts, ['planLockFile', lock]]);
    await uploadPlan(server, run, { ...PLAN, artefacts });
    const { operation } = await prepareApply(server, run);
    await expectOk(
      asOperation(operation.id)('POST', `/ops/v1/${operation.id}/begin`, buildBeginRequest(operation)),
    );
    await endApply(operation.id);
    const next = await seedRun(server, workspace, INPUTS);
    const { inputs } = (await preparePlan(server, next)).operation;
    expect(inputs.lockFile).toBe(digestOf(lock));
    expect((await server.worker('GET', `/runs/v1/${next}/artefact/lockFile`)).bytes.equals(lock)).toBe(true);
  });
});

describe('an operation', () => {
  it('is prepared idempotently, and a second plan replaces the first only after it ends [T7.1]', async () => {
    const first = await preparePlan(server, run);
    expect(await preparePlan(server, run)).toEqual(first);
    const second = `${run}-plan-2`;
    const asked = { executionMode: 'local', hostId: 'host-1' };
    expect(await getReason(server.worker('POST', `/ops/v1/${second}/prepare`, asked))).toBe('Begun');
    const { id } = first.operation;
    const ask = asOperation(id);
    await expectOk(ask('POST', `/ops/v1/${id}/begin`, buildBeginRequest(first.operation)));
    const plan = Buffer.from('plan');
    await expectOk(ask('PUT', `/ops/v1/${id}/artefact/planFile`, plan));
    const proof = { kind: 'noProcess', bootId: 'b' };
    await expectOk(server.worker('POST', `/ops/v1/${id}/revoke`, { kind: 'lost', proof }));
    await prepareTestOperation(server, second);
    expect(await getReason(server.worker('GET', `/runs/v1/${run}/artefact/planFile`))).toBe('NotStored');
    // A runner that was declared lost can no longer write plan artifacts.
    expect(await getReason(ask('PUT', `/ops/v1/${id}/artefact/planFile`, plan))).toBe('Ended');
  });

  it('writes only plan artifacts, each once, with a matching digest and within its size limit [T1.6] [T6.2]', async () => {
    const { operation } = await preparePlan(server, run);
    const { id } = operation;
    const ask = asOperation(id);
    const put = (name: string, bytes: Buffer, headers = {}) =>
      getReason(ask('PUT', `/ops/v1/${id}/artefact/${name}`, bytes, headers));
    const file = Buffer.from('plan');
    expect(await put('planFile', file)).toBe('Ended');
    await expectOk(ask('POST', `/ops/v1/${id}/begin`, buildBeginRequest(operation)));
    expect(await put('planFile', file)).toBe('done');
    expect(await put('planFile', file)).toBe('done');
    expect(await put('planFile', Buffer.from('other'))).toBe('OtherDigest');
    expect(await put('archive', file)).toBe('BadRequest');
    expect(await put('planJson', file, { [DIGEST_HEADER]: 'a'.repeat(64) })).toBe('DigestMismatch');
    expect(await put('planJson', file, { [DIGEST_HEADER]: 'none' })).toBe('BadRequest');
    expect(await put('planLockFile', Buffer.alloc(MAX_LOCK_FILE_BYTES + 1))).toBe('TooLarge');
    const large = Buffer.alloc(MAX_VARIABLES_BYTES + 1);
    expect(await getReason(server.worker('PUT', `/runs/v1/${run}/artefact/variables`, large))).toBe(
      'TooLarge',
    );
    const read = await ask('GET', `/ops/v1/${id}/artefact/planFile`);
    expect(read.bytes.toString()).toBe('plan');
    expect(read.headers.get(DIGEST_HEADER)).toBe(digestOf('plan'));
  });

  it('accepts only valid request bodies within the size limits [T1.6]', async () => {
    const { id } = (await preparePlan(server, run)).operation;
    const ask = asOperation(id);
    const postSync = (body: unknown) => getReason(ask('POST', `/ops/v1/${id}/sync`, body));
    // The largest body that a runner may send: each byte takes six bytes in JSON.
    const text = '\u0001'.repeat(MAX_SYNC_BYTES);
    expect(await postSync(sync({ log: { out: { offset: 0, text } } }))).toBe('done');
    expect(
      (await server.worker('GET', `/ops/v1/${id}/log/out?offset=${MAX_SYNC_BYTES - 3}`)).bytes,
    ).toHaveLength(3);
    expect(await postSync(sync({ step: 'dancing' }))).toBe('BadRequest');
    expect(await postSync('no json')).toBe('BadRequest');
    const result = { ...buildPlanResult({ operation: id }), diagnostics: ['x'.repeat(MAX_RESULT_BYTES)] };
    expect(await getReason(ask('PUT', `/ops/v1/${id}/result`, result))).toBe('TooLarge');
    const foreign = buildPlanResult({ operation: `${run}-plan-2` });
    expect(await getReason(ask('PUT', `/ops/v1/${id}/result`, foreign))).toBe('BadRequest');
  });

  it('can be long-polled, and responds on a change or when the wait expires [T7.3]', async () => {
    const { id } = (await preparePlan(server, run)).operation;
    const view = async (query = ''): Promise<OperationView> =>
      (await expectOk(server.worker('GET', `/ops/v1/${id}${query}`))) as unknown as OperationView;
    const { revision } = await view();
    const waited = view(`?after=${revision}&wait=30`);
    await expectOk(asOperation(id)('POST', `/ops/v1/${id}/sync`, sync()));
    expect(await waited).toMatchObject({ step: 'planning', revision: revision + 1 });
    const began = Date.now();
    expect(await view(`?after=${revision + 1}&wait=1`)).toMatchObject({ revision: revision + 1 });
    expect(Date.now() - began).toBeGreaterThanOrEqual(900);
    expect(await getReason(server.worker('GET', `/ops/v1/${id}?wait=3600`))).toBe('BadRequest');
  });
});

describe('the slot of a run', () => {
  it('cannot be released by the run or by a user while the apply is in progress [T3.4]', async () => {
    const { id, turn } = await startApply();
    expect(await getReason(release(run, turn))).toBe('Begun');
    expect(await getReason(release(run, turn, { to: { kind: 'free' } }))).toBe('Begun');
    expect(await getReason(free(turn))).toBe('Begun');
    await endApply(id);
    expect(await heldAfter(release(run, turn))).toBe('nobody');
    // Releasing is idempotent.
    expect(await heldAfter(release(run, turn))).toBe('nobody');
  });

  it.each([
    ['was killed', { end: { kind: 'engine', end: { kind: 'signalled', signal: 'SIGKILL', byUs: false } } }],
    ['left a truncated state', { state: { kind: 'torn', problem: 'it ends early' } }],
  ] as [string, Partial<OperationResult>][])(
    'is held for recovery if the engine %s, regardless of the release request [T8.8]',
    async (_, result) => {
      const { id, turn } = await startApply();
      await endApply(id, result);
      expect(await heldAfter(release(run, turn, { to: { kind: 'free' } }))).toBe('recovery');
    },
  );

  it('is held for recovery if the runner is lost, until a user frees it [T8.8] [T3.4]', async () => {
    const { id, turn } = await startApply();
    await expectOk(server.worker('POST', `/ops/v1/${id}/revoke`, LOST));
    expect(await heldAfter(free(turn))).toBe('recovery');
    expect(await heldAfter(free(turn))).toBe('nobody');
  });

  it('returns to recovery after a failed reconcile run, and is freed after a successful one [T8.8]', async () => {
    const { id, turn } = await startApply();
    await expectOk(server.worker('POST', `/ops/v1/${id}/revoke`, LOST));
    await expectOk(release(run, turn));
    const reconcile = { ...INPUTS, pin: { isReconcile: true } };
    const failed = await seedRun(server, workspace, reconcile);
    expect(await heldAfter(release(failed, turn + 1))).toBe('recovery');
    const found = await seedRun(server, workspace, reconcile);
    const nothing = buildPlanResult().plan!;
    await uploadPlan(server, found, {
      ...PLAN,
      result: buildPlanResult({ plan: { ...nothing, hasChanges: false } }),
    });
    expect(await heldAfter(release(found, turn + 2))).toBe('nobody');
  });
});

describe('a plan', () => {
  it('is retried only after it is lost, and at most twice [T7.4]', async () => {
    const ask = (n: number) =>
      getReason(
        server.worker('POST', `/ops/v1/${run}-plan-${n}/prepare`, {
          executionMode: 'local',
          hostId: 'host-1',
        }),
      );
    expect(await ask(2)).toBe('Ended');
    expect(await ask(1)).toBe('done');
    for (const n of [1, 2, 3]) {
      const id = `${run}-plan-${n}`;
      const { operation } = await prepareTestOperation(server, id);
      await expectOk(asOperation(id)('POST', `/ops/v1/${id}/begin`, buildBeginRequest(operation)));
      await expectOk(server.worker('POST', `/ops/v1/${id}/revoke`, LOST));
      expect(await ask(n + 2)).toBe('Ended');
      expect(await ask(n + 1)).toBe(n === 3 ? 'Ended' : 'done');
    }
  });

  it('is not retried after it has ended, and a finished run gets no new operations [T7.4] [T7.1]', async () => {
    await uploadPlan(server, run, PLAN);
    const asked = { executionMode: 'local', hostId: 'host-1' };
    expect(await getReason(server.worker('POST', `/ops/v1/${run}-plan-2/prepare`, asked))).toBe('Ended');
    await expectOk(server.bridge('POST', `/runs/v1/${run}/finish`, {}));
    expect(await getReason(server.worker('POST', `/ops/v1/${run}-apply/prepare`, asked))).toBe('Ended');
  });
});

describe('outputs of another workspace', () => {
  const outputs = '{"net":{"value":"10.0.0.0/8","type":"string"},"big":{"value":12345678901234567890}}';
  const state = (more: string): Buffer =>
    Buffer.from(
      `{"version":4,"terraform_version":"1.11.4","serial":1,"lineage":"l",${more}"resources":[],"secret":"s3cret"}`,
    );
  async function storeState(of: string, bytes: Buffer): Promise<void> {
    const { slots, versions, contents } = server.store;
    const source = async function* (): AsyncIterable<Uint8Array> {
      yield await Promise.resolve(bytes);
    };
    await slots.lock(of, { id: 'lock', info: '{}', user: 'u', mayRepair: false });
    await versions.addByUser(
      of,
      { lock: 'lock', user: 'u' },
      await storeCompleteState(contents, of, source()),
    );
  }

  it('are returned byte for byte if the pin allows it, without the rest of the state [T9.4]', async () => {
    const [source, bare, none] = [randomUUID(), randomUUID(), randomUUID()];
    await storeState(source, state(`"outputs": ${outputs},`));
    await storeState(bare, state(''));
    const named = (dataName: string, of?: string) => ({
      dataName,
      namespace: 'n',
      name: dataName,
      ...(of !== undefined && { workspace: of }),
    });
    const remoteData = [named('net', source), named('bare', bare), named('none', none), named('closed')];
    const specs = { workspace: {}, run: {}, remoteData } as never;
    const reader = await seedRun(server, workspace, { ...INPUTS, pin: { specs } });
    const read = (name: string) => server.worker('GET', `/runs/v1/${reader}/remote/${name}`);
    expect((await read('net')).bytes.toString()).toBe(outputs);
    expect((await read('bare')).bytes.toString()).toBe('{}');
    expect(await getReason(read('none'))).toBe('NotStored');
    expect(await getReason(read('closed'))).toBe('Forbidden');
    expect(await getReason(read('other'))).toBe('Forbidden');
    expect(await getReason(server.bridge('GET', `/runs/v1/${reader}/remote/net`))).toBe('Forbidden');
  });
});
