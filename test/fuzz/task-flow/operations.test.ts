/** Generated series of operations on a pair of tenants, while clusters and Secrets are lost and return. */
import { Secret, type Attempt, type Kind, type Task } from 'drover/operator';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import type { Connect } from '../../../components/task-flow/oceanbase/database/connection.js';
import { createDriver } from '../../../components/task-flow/oceanbase/database/driver.js';
import { OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import { operation } from '../../../components/task-flow/oceanbase/operation/definition.js';
import { tenant } from '../../../components/task-flow/oceanbase/tenant/definition.js';
import { checkRequestFreshness } from '../../../crd-bridge/task-flow/freshness.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { addressOf, openPair, queryAsText, SIDES, unwrap } from './pair.js';

afterEach(() => void vi.useRealTimers());

const { DROVER_FUZZ_CASES: cases = '100', DROVER_FUZZ_SEED: seed = '1' } = process.env;
const STATEMENT_MS = 600_000;
const HOUR_MS = 3_600_000;

type SecretState = 'right' | 'wrong' | 'missing';
/** `synced`: Git creates an old request again. `late`: the target responds only after 20 minutes. */
type Request = 'fresh' | 'cancelled' | 'synced' | 'late';
const peerOf = (side: string): string => (side === 'p' ? 's' : 'p');
const annotationsOf = (name: string, value: string) => ({ [`${OBTenantOperation.group}/${name}`]: value });

let reads = 0;

function openWorld() {
  const world = { now: 1_000 * HOUR_MS, silent: [''], secret: 'right' as SecretState, independent: '' };
  vi.setSystemTime(world.now);
  const { database, roles } = openPair();
  const roleOf = (side: string) => roles().split(',')[SIDES.indexOf(side)];
  /** What each OBTenant's own workflow has observed. */
  const reported = new Map<string, object>(SIDES.map((side) => [side, { tenantRole: roleOf(side) }]));
  // Stands for the OBCluster, OBServer and OBTenant of a side, and for any Secret.
  const objectOf = (name: string) =>
    ({
      metadata: {
        namespace: 'n',
        name,
        uid: 'u',
        resourceVersion: String((reads += 1)),
        annotations: annotationsOf('independent', String(name === world.independent)),
      },
      spec: {
        obcluster: name,
        tenantName: name,
        tenantRole: name === 's' ? 'STANDBY' : 'PRIMARY',
        pools: [],
        clusterId: 1,
        userSecrets: {},
        credentials: { standbyRo: 'ro' },
      },
      status: { status: 'running', serviceIp: addressOf(name), ...reported.get(name) },
      data: { password: btoa(name === 'ro' && world.secret === 'wrong' ? 'other' : 'secret') },
    }) as never;
  const connect: Connect = (address, credentials) => {
    if (world.silent.map(addressOf).includes(address)) return Promise.reject(new Error('silent'));
    const connection = unwrap(database.logIn({ address, ...credentials }));
    return Promise.resolve({
      query: ({ text }) => Promise.resolve().then(() => queryAsText(connection, text)),
    });
  };
  const client = {
    ...createDriver(connect, STATEMENT_MS),
    switchoverTimeoutMs: 81_000,
    statementMs: STATEMENT_MS,
  };
  const contextAt = (clock: { now: number }): Partial<Attempt> => ({
    signal: new AbortController().signal,
    get: (type, name) =>
      Promise.resolve(
        type === Secret && name === 'ro' && world.secret === 'missing' ? undefined : objectOf(name),
      ),
    list: (type, labels) =>
      Promise.resolve(
        type === OBTenantOperation ? [] : (labels ? Object.values(labels) : SIDES).map(objectOf),
      ),
    shared: (_key, load) => load(),
    beforeEffect: () => Promise.resolve(),
    use() {
      vi.setSystemTime(clock.now);
      return client as never;
    },
  });
  function contextOf(name: string): Attempt {
    const object: Attempt['object'] = objectOf(name);
    const own = { name, object, spec: object.spec, status: 'running', key: 'k', isRequested: () => false };
    return { ...contextAt(world), ...own } as Attempt;
  }

  /** @returns the operation's last status and reason */
  async function operate(spec: Record<string, unknown>, request: Request, target: string) {
    const driver = new InterpreterDriver(operation);
    driver.now = world.now;
    driver.object.spec = spec;
    driver.object.metadata.annotations = {
      ...annotationsOf(
        'requested-at',
        new Date(world.now - (request === 'synced' ? HOUR_MS : 0)).toISOString(),
      ),
      ...(request === 'cancelled' && annotationsOf('withdrawn-by', 'a user')),
    };
    driver.context = contextAt(driver);
    const refusal = checkRequestFreshness(OBTenantOperation, driver.object, world.now);
    if (refusal !== undefined) return { status: 'FAILED', reason: refusal.reason };
    if (request === 'late') {
      world.silent.push(target);
      await driver.run(HOUR_MS / 3);
      world.silent.pop();
    }
    world.now = (await driver.run(200_000)).now;
    return { status: driver.trace.at(-1), reason: driver.reason('Succeeded') };
  }

  /** Lets each tenant that responds observe itself, and set or lift its fence. */
  async function reconcile(): Promise<void> {
    const responding = SIDES.filter((side) => !world.silent.includes(side));
    for (const side of [...responding, ...responding, ...responding]) {
      world.now += 1000;
      const { facts, status } = await tenant.observe(contextOf(side));
      reported.set(side, { ...status });
      const next = tenant.select({ status: 'running', spec: contextOf(side).spec, facts });
      const flow = tenant.flows.find(({ on }) => on === next && on.endsWith('fencing'));
      await (flow?.tasks[0] as Task<Kind> | undefined)?.run(contextOf(side));
    }
  }

  const mayDelete = async (side: string): Promise<boolean> =>
    (await tenant.admission?.validateDelete?.(contextOf(side)))?.length === 0;
  return { world, operate, reconcile, mayDelete, roles, roleOf };
}

test('[F8.7] only a standby that was never a primary is promoted beside a live one for being independent', async () => {
  const failOver = async ({ world, operate }: ReturnType<typeof openWorld>, standbyTenant: string) => {
    world.independent = standbyTenant;
    return (await operate({ type: 'FAILOVER', failover: { standbyTenant } }, 'fresh', standbyTenant)).reason;
  };
  expect(await failOver(openWorld(), 's')).toBe('Successful');
  const switched = openWorld();
  const switchover = { primaryTenant: 'p', standbyTenant: 's' };
  await switched.operate({ type: 'SWITCHOVER', switchover }, 'fresh', 's');
  await switched.reconcile();
  expect(await failOver(switched, 'p')).toBe('PrimaryAlive');
});

const step = fc.record({
  type: fc.constantFrom('SWITCHOVER', 'FAILOVER'),
  to: fc.constantFrom(...SIDES),
  isSourceSilent: fc.boolean(),
  force: fc.boolean(),
  secret: fc.constantFrom<SecretState>('right', 'right', 'wrong', 'missing'),
  request: fc.constantFrom<Request>('fresh', 'fresh', 'fresh', 'fresh', 'cancelled', 'synced', 'late'),
});

test(`[F1.4] [F7.6] [F8.1] [F8.7] [F8.10] [F8.11] only the tenant with the latest writes takes new ones, and none is lost without consent (seed ${seed})`, async () => {
  const ends = new Set<string>();
  const property = fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 5 }), async (steps) => {
    const { world, operate, reconcile, mayDelete, roles, roleOf } = openWorld();
    let current = 'p';
    let isForked = false;
    await reconcile();
    for (const { type, to, isSourceSilent, force, secret, request } of steps) {
      Object.assign(world, { silent: isSourceSilent ? [peerOf(to)] : [], secret });
      const [before, wasStandby] = [roles(), roleOf(to) === 'STANDBY'];
      const { status, reason } = await operate(
        type === 'FAILOVER'
          ? { type, force, failover: { standbyTenant: to } }
          : { type, switchover: { primaryTenant: peerOf(to), standbyTenant: to } },
        request,
        to,
      );
      ends.add(`${type} ${reason}`);
      if (type === 'FAILOVER' && wasStandby) {
        const isWanted = request === 'fresh' ? isSourceSilent || force : request === 'late' && isSourceSilent;
        expect(status).toBe(isWanted && !isForked ? 'SUCCESSFUL' : 'FAILED');
        isForked ||= isWanted;
      }
      if (request === 'cancelled' || request === 'synced') expect(status).toBe('FAILED');
      expect(['SUCCESSFUL', 'FAILED']).toContain(status);
      if (status === 'SUCCESSFUL' && wasStandby) current = to;
      if (status === 'FAILED') expect(roles()).toBe(before);
      else expect([to, roleOf(to)]).toEqual([current, 'PRIMARY']);

      await reconcile();
      const other = peerOf(current);
      expect([roleOf(current), await mayDelete(current)]).toEqual(['PRIMARY', false]);
      if (!world.silent.includes(other)) expect(roleOf(other)).toBe('STANDBY');
      expect(await mayDelete(other)).toBe(!isForked);
    }
    world.silent = [];
    await reconcile();
    world.independent = current;
    await reconcile();
    expect(roleOf(peerOf(current))).toBe(isForked ? 'PRIMARY' : 'STANDBY');
  });
  await fc.assert(property, { numRuns: Number(cases), seed: Number(seed) });
  expect([...ends]).toEqual(
    expect.arrayContaining([
      'SWITCHOVER AccessDenied',
      ...['Successful', 'TenantSuperseded', 'Cancelled', 'RequestTooOld'].map(
        (reason) => `FAILOVER ${reason}`,
      ),
    ]),
  );
}, 600_000);
