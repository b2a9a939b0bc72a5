/**
 * The real switchover against the simulator's database, with unreachable sides, delayed statements and cancellations.
 */
import type { Attempt } from 'drover/operator';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import type { Connection } from '../../../local/oceanbase/database.js';
import type { Connect, Row } from '../../../components/task-flow/oceanbase/database/connection.js';
import { createDriver } from '../../../components/task-flow/oceanbase/database/driver.js';
import { ServerError } from '../../../components/task-flow/oceanbase/database/errors.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { addressOf, openPair, SIDES, unwrap } from './pair.js';
import { operation } from '../../../components/task-flow/oceanbase/operation/definition.js';
import { initialFlowState } from '../../../workflows/task-flow/state.js';

afterEach(() => void vi.useRealTimers());

const STATEMENT_MS = 600_000;

/** Stands for the OBCluster, OBServer and OBTenant of a side, and for any Secret. */
const objectOf = (name: string) =>
  ({
    metadata: { namespace: 'n', name, uid: 'u' },
    spec: {
      obcluster: name,
      tenantName: name,
      tenantRole: name === 's' ? 'STANDBY' : 'PRIMARY',
      clusterId: 1,
      userSecrets: {},
      credentials: { standbyRo: 'ro' },
    },
    status: { status: 'running', serviceIp: addressOf(name) },
    data: { password: btoa('secret') },
  }) as never;

function openWorld() {
  const { database, roles } = openPair();
  const driver = new InterpreterDriver(operation);
  const world = {
    silent: '',
    write: 'done' as string | number,
    late: [] as { at: number; run: () => unknown }[],
  };
  function applyDelayed(): void {
    for (const { run } of world.late.filter(({ at }) => at <= driver.now).toSorted((a, b) => a.at - b.at))
      run();
    world.late = world.late.filter(({ at }) => at > driver.now);
  }
  /** The status of each tenant whose change of role was interrupted. Only the same statement completes it. */
  const halfway = new Map<unknown, string>();
  function execute(connection: Connection, sql: string, isInterrupted = false) {
    const [, role, tenant] = /SWITCHOVER TO (\w+) TENANT = `(\w)`/.exec(sql) ?? [];
    const status = `SWITCHING TO ${role}`;
    if ((halfway.get(tenant) ?? status) !== status) return undefined;
    if (isInterrupted && tenant !== undefined) return void halfway.set(tenant, status);
    halfway.delete(tenant);
    return connection.query(sql);
  }
  function send(connection: Connection, sql: string): Row[] {
    const fate = sql.startsWith('ALTER') ? world.write : 'done';
    if (fate === 'refused') throw new ServerError(4179, 'refused');
    if (typeof fate === 'number')
      world.late.push({ at: driver.now + fate, run: () => execute(connection, sql) });
    const answer = typeof fate === 'number' ? undefined : execute(connection, sql, fate === 'halfway');
    if (answer === undefined || fate === 'lost') throw new Error('no answer');
    return unwrap(answer).rows.map((row) => ({
      ...Object.fromEntries(Object.entries(row).map(([column, value]) => [column, value?.toString()])),
      ...(halfway.has(row.tenant_name) && { switchover_status: halfway.get(row.tenant_name) }),
    }));
  }
  const connect: Connect = (address, credentials) => {
    applyDelayed();
    if (address === addressOf(world.silent)) return Promise.reject(new Error('silent'));
    const connection = unwrap(database.logIn({ address, ...credentials }));
    return Promise.resolve({ query: ({ text }) => Promise.resolve().then(() => send(connection, text)) });
  };
  const client = {
    ...createDriver(connect, STATEMENT_MS),
    switchoverTimeoutMs: 81_000,
    statementMs: STATEMENT_MS,
  };
  driver.object.spec = { type: 'SWITCHOVER', switchover: { primaryTenant: 'p', standbyTenant: 's' } };
  driver.context = {
    signal: new AbortController().signal,
    get: (_type, name) => Promise.resolve(objectOf(name)),
    list: (_type, labels) => Promise.resolve((labels ? Object.values(labels) : SIDES).map(objectOf)),
    shared: (_key, load) => load(),
    beforeEffect: () => Promise.resolve(),
    use() {
      vi.setSystemTime(driver.now);
      return client as never;
    },
  } satisfies Partial<Attempt>;
  return { rig: driver, world, database, roles, arrive: applyDelayed };
}

const steps = fc.record({
  silent: fc.constantFrom('', '', '', '', 'p', 's'),
  write: fc.constantFrom('done', 'done', 'refused', 'lost', 'halfway', 1000, 200_000, STATEMENT_MS - 1),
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
  const { database, run } = openPair();
  expect(() =>
    run('p', `ALTER SYSTEM BOOTSTRAP ZONE 'z' SERVER '${addressOf('p')}:2882' /* key=again */`),
  ).toThrow('4015');
  expect(database.log.at(-1)).toMatchObject({ key: 'again', errno: 4015 });
  run('s', 'ALTER SYSTEM SWITCHOVER TO PRIMARY TENANT = s');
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
