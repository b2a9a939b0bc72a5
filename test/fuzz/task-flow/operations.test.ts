/** Generated series of operations on a pair of tenants, while clusters and Secrets are lost and return. */
import { Secret, type Attempt } from 'drover/operator';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import type { Connect } from '../../../components/task-flow/oceanbase/database/connection.js';
import { createDriver } from '../../../components/task-flow/oceanbase/database/driver.js';
import { OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import { operation } from '../../../components/task-flow/oceanbase/operation/definition.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { addressOf, openPair, queryAsText, SIDES, unwrap } from './pair.js';

afterEach(() => void vi.useRealTimers());

const { DROVER_FUZZ_CASES: cases = '100', DROVER_FUZZ_SEED: seed = '1' } = process.env;
const STATEMENT_MS = 600_000;

type SecretState = 'right' | 'wrong' | 'missing';
const peerOf = (side: string): string => (side === 'p' ? 's' : 'p');

function openWorld() {
  const { database, roles } = openPair();
  const roleOf = (side: string) => roles().split(',')[SIDES.indexOf(side)];
  const world = { now: 1_000_000, silent: '', secret: 'right' as SecretState };
  /** What each OBTenant's own flow reports between operations. */
  const reported = new Map(SIDES.map((side) => [side, { tenantRole: roleOf(side), roleChangedAt: '' }]));
  // Stands for the OBCluster, OBServer and OBTenant of a side, and for any Secret.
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
      status: { status: 'running', serviceIp: addressOf(name), ...reported.get(name) },
      data: { password: btoa(name === 'ro' && world.secret === 'wrong' ? 'other' : 'secret') },
    }) as never;
  const connect: Connect = (address, credentials) => {
    if (address === addressOf(world.silent)) return Promise.reject(new Error('silent'));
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

  /** @returns the operation's last status and reason */
  async function operate(spec: Record<string, unknown>) {
    const driver = new InterpreterDriver(operation);
    driver.now = world.now;
    driver.object.spec = spec;
    driver.context = {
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
        vi.setSystemTime(driver.now);
        return client as never;
      },
    } satisfies Partial<Attempt>;
    world.now = (await driver.run(200_000)).now;
    for (const [side, { tenantRole }] of reported) {
      if (tenantRole !== roleOf(side))
        reported.set(side, { tenantRole: roleOf(side), roleChangedAt: new Date(world.now).toISOString() });
    }
    return { status: driver.trace.at(-1), reason: driver.reason('Succeeded') };
  }

  reported.set('p', { tenantRole: 'PRIMARY', roleChangedAt: new Date(world.now).toISOString() });
  return { world, operate, roles, roleOf };
}

const step = fc.record({
  type: fc.constantFrom('SWITCHOVER', 'FAILOVER'),
  to: fc.constantFrom(...SIDES),
  isSourceSilent: fc.boolean(),
  force: fc.boolean(),
  secret: fc.constantFrom<SecretState>('right', 'right', 'wrong', 'missing'),
});

test('[F8.1] [F8.7] [F8.10] every operation ends, and succeeds only on the tenant that has the latest writes', async () => {
  const ends = new Set<string>();
  const property = fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 5 }), async (steps) => {
    const { world, operate, roles, roleOf } = openWorld();
    let current = 'p';
    for (const { type, to, isSourceSilent, force, secret } of steps) {
      Object.assign(world, { silent: isSourceSilent ? peerOf(to) : '', secret });
      const [before, wasStandby] = [roles(), roleOf(to) === 'STANDBY'];
      const { status, reason } = await operate(
        type === 'FAILOVER'
          ? { type, force, failover: { standbyTenant: to } }
          : { type, switchover: { primaryTenant: peerOf(to), standbyTenant: to } },
      );
      ends.add(`${type} ${reason}`);
      expect(['SUCCESSFUL', 'FAILED']).toContain(status);
      if (type === 'FAILOVER' && wasStandby && (isSourceSilent || force)) expect(status).toBe('SUCCESSFUL');
      if (status === 'SUCCESSFUL' && wasStandby) current = to;
      if (status === 'FAILED') expect(roles()).toBe(before);
      else expect([to, roleOf(to)]).toEqual([current, 'PRIMARY']);
    }
  });
  await fc.assert(property, { numRuns: Number(cases), seed: Number(seed) });
  expect([...ends]).toEqual(
    expect.arrayContaining(['SWITCHOVER AccessDenied', 'FAILOVER Successful', 'FAILOVER TenantSuperseded']),
  );
}, 600_000);
