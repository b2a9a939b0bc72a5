/**
 * The real switchover against the simulator's database, with unreachable sides, delayed statements and cancellations.
 */
import { devNull } from 'node:os';
import { failed, unreachable } from 'drover/operator';
import type { Attempt } from 'drover/operator';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { openSimulatedDatabase } from '../../../local/oceanbase/database.js';
import type { LegacyCall as SqlCall } from '../../../local/oceanbase/legacy.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { operation } from '../../../components/task-flow/oceanbase/operation/definition.js';
import { initialFlowState } from '../../../workflows/task-flow/state.js';

afterEach(() => void vi.useRealTimers());

const STATEMENT_MS = 600_000;
const login = (side: string) => ({ cluster: `n/${side}/u`, tenant: 'sys', user: 'root', password: '' });

/** Tenant `p` in cluster `p`, and its standby `s` in cluster `s`. */
function openPair() {
  const database = openSimulatedDatabase({
    journal: devNull,
    findPod: (side) => ({ cluster: login(side).cluster, addresses: [side], env: {} }),
  });
  for (const side of ['p', 's']) {
    const run = (statement: string, args: SqlCall['args'], tenant = 'sys') =>
      database.runLegacyCall({ ...login(side), tenant, statement, args });
    const source = side === 's' ? { ...login('p'), tenant: 'p', user: 'standbyro' } : undefined;
    run('bootstrap', { servers: [{ address: side, zone: 'z' }] });
    run('create pool', { name: 'pool', zone: 'z', unitNum: 1, unit: { maxCpu: 1, memory: 1 } });
    run('create tenant', {
      name: side,
      pools: ['pool'],
      locality: 'FULL{1}@z',
      primaryZone: 'z',
      charset: 'gbk',
      source,
    });
    run('create user', { user: 'standbyro', password: '' }, side);
  }
  return {
    database,
    roles: () => ['p', 's'].map((side, index) => database.clusters()[index]?.tenants[side]?.role).join(),
  };
}

function openWorld() {
  const { database, roles } = openPair();
  const driver = new InterpreterDriver(operation);
  const world = { silent: '', write: 'done' as string | number, late: [] as { at: number; call: SqlCall }[] };
  function applyDelayed(): void {
    for (const { call } of world.late.filter(({ at }) => at <= driver.now).toSorted((a, b) => a.at - b.at))
      database.runLegacyCall(call);
    world.late = world.late.filter(({ at }) => at > driver.now);
  }
  function send(call: SqlCall): unknown {
    applyDelayed();
    const fate = call.key === undefined ? 'done' : world.write;
    if (call.cluster === login(world.silent).cluster) throw unreachable('silent');
    if (fate === 'refused') throw failed('Refused', 'refused');
    if (typeof fate === 'number') world.late.push({ at: driver.now + fate, call });
    const answer = typeof fate === 'number' ? undefined : database.runLegacyCall(call);
    if (answer === undefined || fate === 'lost') throw unreachable('no answer');
    if ('error' in answer) throw failed(answer.error.code, answer.error.message);
    return answer.rows;
  }
  driver.object.spec = { type: 'SWITCHOVER', switchover: { primaryTenant: 'p', standbyTenant: 's' } };
  driver.context = {
    get: (_type, name) =>
      Promise.resolve({
        metadata: { namespace: 'n', name, uid: 'u' },
        spec: { obcluster: name, tenantName: name, userSecrets: {} },
      } as never),
    list: () => Promise.resolve([]),
    shared: (_key, load) => load(),
    beforeEffect: () => Promise.resolve(),
    use() {
      vi.setSystemTime(driver.now);
      return {
        switchoverTimeoutMs: 81_000,
        statementMs: STATEMENT_MS,
        send: (call: SqlCall) => Promise.resolve(call).then(send),
      } as never;
    },
  } satisfies Partial<Attempt>;
  return { rig: driver, world, database, roles, arrive: applyDelayed };
}

const steps = fc.record({
  silent: fc.constantFrom('', '', '', '', 'p', 's'),
  write: fc.constantFrom('done', 'done', 'refused', 'lost', 1000, 200_000, STATEMENT_MS - 1),
  loss: fc.constantFrom(undefined, undefined, undefined, undefined, undefined, 'call', 'answer'),
  ms: fc.constantFrom(100, 5000, 5000, 90_000),
  event: fc.oneof(
    { weight: 8, arbitrary: fc.constant('none') },
    fc.constantFrom('cancel', 'retry', 'terminate'),
  ),
});

test('[F8.3] [F8.5] [F8.6] a switchover never has two primaries, and ends with the primary that its status reports', async () => {
  const ends = new Set<string>();
  const property = fc.asyncProperty(fc.array(steps, { maxLength: 40, size: 'max' }), async (script) => {
    const { rig: driver, world, database, roles, arrive: applyDelayed } = openWorld();
    for (const { silent, write, loss, ms, event } of script) {
      Object.assign(world, { silent, write });
      if (event === 'terminate') driver.state = initialFlowState('u/next');
      else if (event !== 'none') driver.hint(event);
      driver.start();
      for (const slot of driver.open.keys()) await driver.answer(slot, loss);
      driver.now += ms;
    }
    Object.assign(world, { silent: '', write: 'done' });
    await driver.run(4 * STATEMENT_MS);
    applyDelayed();
    ends.add(driver.trace.join());
    expect(database.violations()).toEqual([]);
    expect(['SUCCESSFUL STANDBY,PRIMARY', 'FAILED PRIMARY,STANDBY']).toContain(
      `${driver.trace.at(-1) ?? ''} ${roles()}`,
    );
  });
  await fc.assert(property, { numRuns: Number(process.env.DROVER_FUZZ_CASES ?? 400), seed: 1 });
  expect([...ends]).toEqual(
    expect.arrayContaining(['STARTING,RUNNING,SUCCESSFUL', 'STARTING,RUNNING,REVERTING,FAILED']),
  );
}, 600_000);

test('[F8.6] a switchover whose primary is unreachable from the start fails, so that a failover can run', async () => {
  const { rig: driver, world } = openWorld();
  world.silent = 'p';
  expect((await driver.run(200_000)).reason('Succeeded')).toBe('PrimaryUnreachable');
});

test('[F1.4] an operation that no worker picks up in time does not start', async () => {
  const { rig: driver, roles } = openWorld();
  driver.object.metadata.creationTimestamp = new Date(driver.now - 901_000).toISOString();
  expect([(await driver.run()).reason('Succeeded'), roles()]).toEqual(['RequestTooOld', 'PRIMARY,STANDBY']);
});

test('[F11.2] the simulator rejects and logs a second bootstrap, and detects two primaries', () => {
  const { database } = openPair();
  database.runLegacyCall({ ...login('p'), statement: 'bootstrap', args: {}, key: 'again' });
  expect(database.log.at(-1)).toMatchObject({ key: 'again', refused: 'AlreadyExists' });
  database.runLegacyCall({ ...login('s'), statement: 'switchover to primary', args: { name: 's' } });
  expect(database.violations()).toHaveLength(1);
});

test('[F8.6] waits for a user decision if the standby becomes unreachable after its promotion was sent', async () => {
  const { rig: driver, world, roles } = openWorld();
  for (let step = 0; step < 500 && world.late.length === 0; step += 1) {
    if (roles() === 'STANDBY,STANDBY') world.write = Infinity;
    driver.start();
    for (const slot of driver.open.keys()) await driver.answer(slot);
    driver.now += 100;
  }
  Object.assign(world, { silent: 's', write: 'done' });
  expect((await driver.run(2 * STATEMENT_MS)).reason('Progressing')).toBe('NoPrimary');
  expect((await driver.hint('skip').run()).answers).toEqual(['NotSkippable']);
  await driver.hint('reset', 'REVERTING').run(STATEMENT_MS);
  expect([driver.trace.at(-1), roles()]).toEqual(['FAILED', 'PRIMARY,STANDBY']);
});
