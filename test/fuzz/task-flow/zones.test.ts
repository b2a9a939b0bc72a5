/** Generated edits of a cluster's topology, and generated servers of a zone that shrinks. */
import { devNull } from 'node:os';
import type { Attempt } from 'drover/operator';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { cluster } from '../../../components/task-flow/oceanbase/cluster/definition.js';
import { zoneDifferences } from '../../../components/task-flow/oceanbase/cluster/differences.js';
import type { Connect } from '../../../components/task-flow/oceanbase/database/connection.js';
import { createDriver } from '../../../components/task-flow/oceanbase/database/driver.js';
import { OBServer, OBZone, VOLUMES } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { planScaleDown } from '../../../components/task-flow/oceanbase/zone/plans.js';
import { openSimulatedDatabase } from '../../../local/oceanbase/database.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { queryAsText, unwrap } from './pair.js';

afterEach(() => void vi.useRealTimers());

const { DROVER_FUZZ_CASES: cases, DROVER_FUZZ_SEED: seed = '1' } = process.env;
const sized = (numRuns: number) => ({ numRuns: Number(cases ?? numRuns), seed: Number(seed) });

const ZONES = ['z1', 'z2', 'z3', 'z4'];
const addressOf = (zone: string): string => `192.0.2.${ZONES.indexOf(zone) + 1}`;

const STORAGE = Object.fromEntries(VOLUMES.map((volume) => [volume, { size: '50Gi' }]));

const specOf = (zones: readonly string[]) => ({
  clusterName: 'db',
  clusterId: 1,
  userSecrets: {},
  observer: { image: 'oceanbase', resource: { cpu: '2', memory: '10Gi' }, storage: STORAGE },
  topology: zones.map((zone) => ({ zone, replica: 1 })),
});

/** A running cluster with one server in each zone. A zone is gone as soon as it is deleted. */
function openCluster() {
  const database = openSimulatedDatabase({
    journal: devNull,
    findPod: (address) => ({ cluster: 'n/db/u', addresses: [address], env: { CLUSTER_ID: '1' } }),
  });
  const root = () => unwrap(database.logIn({ address: addressOf('z1'), user: 'root', password: '' }));
  const servers = ZONES.map((zone) => `ZONE '${zone}' SERVER '${addressOf(zone)}:2882'`);
  queryAsText(root(), `ALTER SYSTEM BOOTSTRAP ${servers.join(', ')}`);
  queryAsText(root(), "CREATE USER operator IDENTIFIED BY 'secret'");
  queryAsText(root(), 'GRANT ALL ON *.* TO operator');
  const listSysZones = (): string[] => {
    const rows = queryAsText(root(), 'SELECT tenant_name, locality FROM oceanbase.DBA_OB_TENANTS');
    return ZONES.filter((zone) => rows[0]?.locality?.includes(zone));
  };
  const connect: Connect = (address, credentials) => {
    const connection = unwrap(database.logIn({ address, ...credentials }));
    return Promise.resolve({
      query: ({ text }) => Promise.resolve().then(() => queryAsText(connection, text)),
    });
  };
  const client = { ...createDriver(connect, 600_000), statementMs: 600_000 };
  const driver = new InterpreterDriver(cluster);
  const status = { status: 'running', serviceIp: addressOf('z1') };
  const zones = new Map(
    zoneDifferences(specOf(ZONES) as never, []).missing.map((spec) => {
      const name = spec.topology.zone;
      return [name, { metadata: { name, uid: name }, spec, status }];
    }),
  );
  const wanted = new Set(ZONES);
  const violations: string[] = [];
  Object.assign(driver.object, { spec: specOf(ZONES), status });
  // Stands for the OBCluster, its first OBServer and any Secret.
  const other = { ...driver.object, data: { password: btoa('secret') } };
  driver.context = {
    name: 'thing',
    signal: new AbortController().signal,
    get: () => Promise.resolve(other as never),
    list: (type) => Promise.resolve((type === OBServer ? [other] : []) as never),
    children: (type) => Promise.resolve((type === OBZone ? [...zones.values()] : []) as never),
    remove(_type, { name }) {
      if (wanted.has(name)) violations.push(`${name} was deleted although the spec has it`);
      if (listSysZones().includes(name)) violations.push(`${name} was deleted with its replica of sys`);
      zones.delete(name);
      return Promise.resolve();
    },
    shared: (_key, load) => load(),
    beforeEffect: () => Promise.resolve(),
    use() {
      vi.setSystemTime(driver.now);
      return client as never;
    },
  } satisfies Partial<Attempt>;

  /** Removes a zone from the spec, or puts it back unless it is gone. */
  function toggleZone(zone: string): void {
    if (!wanted.delete(zone) && zones.has(zone)) wanted.add(zone);
    driver.object.spec = specOf([...wanted]);
    driver.change();
  }
  return { driver, zones, wanted, violations, toggleZone, listSysZones };
}

test('[F7.15] [F7.29] zones that are removed and put back at any time end as the spec has them, each with sys', async () => {
  // OceanBase cannot go from two replicas to one, so two zones always stay.
  const edit = fc.record({ zone: fc.constantFrom('z3', 'z4'), calls: fc.nat(10) });
  const property = fc.asyncProperty(fc.array(edit, { minLength: 2, maxLength: 8 }), async (edits) => {
    const { driver, zones, wanted, violations, toggleZone, listSysZones } = openCluster();
    await driver.run();
    for (const { zone, calls } of edits) {
      toggleZone(zone);
      for (let n = 0; n < calls; n += 1) {
        const nextAt = driver.start();
        if (driver.open.size === 0) driver.now = Math.min(nextAt, driver.now + 60_000);
        for (const slot of driver.open.keys()) await driver.answer(slot);
      }
    }
    await driver.run(120_000);
    const expected = ZONES.filter((zone) => wanted.has(zone));
    expect(
      { violations, status: driver.trace.at(-1), zones: [...zones.keys()], sys: listSysZones() },
      driver.events.join('\n'),
    ).toEqual({ violations: [], status: 'running', zones: expected, sys: expected });
  });
  await fc.assert(property, sized(50));
}, 600_000);

test('[F7.4] a zone that shrinks keeps as many serving servers as its size allows', async () => {
  const SERVING = { status: 'running', obStatus: 'ACTIVE' };
  const server = fc.record({
    status: fc.constantFrom(
      SERVING,
      SERVING,
      { status: 'running', obStatus: 'INACTIVE' },
      ...['new', 'recover observer', 'observer unrecoverable', 'Failed'].map((status) => ({ status })),
    ),
    createdAt: fc.nat(5),
    priority: fc.nat(2),
  });
  const property = fc.asyncProperty(
    fc.array(server, { maxLength: 6 }),
    fc.integer({ min: 1, max: 4 }),
    async (generated, replica) => {
      const servers = generated.map(({ status, createdAt, priority }, index) => ({
        metadata: {
          name: `s${index}`,
          uid: `s${index}`,
          creationTimestamp: new Date(createdAt * 1000).toISOString(),
          annotations: { 'oceanbase.oceanbase.com/deletion-priority': String(priority) },
        },
        status,
      }));
      const plan = await planScaleDown({
        spec: { topology: { replica } },
        children: () => Promise.resolve(servers),
      } as never);
      const kept = servers.filter(({ metadata }) => !plan.delete.some(({ uid }) => uid === metadata.uid));
      const countServing = (all: typeof servers): number =>
        all.filter(({ status }) => status === SERVING).length;
      expect(kept.length).toBeLessThanOrEqual(replica);
      expect(countServing(kept)).toBe(Math.min(replica, countServing(servers)));
    },
  );
  await fc.assert(property, sized(300));
});
