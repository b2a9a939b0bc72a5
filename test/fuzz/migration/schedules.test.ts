/** Random schedules. `random.ts` has their number and their seeds. */
import { expect, it } from 'vitest';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../api/migration/names.js';
import type { DelaySettings } from '../../../local/hubs/simulator/delays.js';
import { auditWorld, resultsOf, runEpoch, type Faults } from './driver.js';
import { kubeError } from './memory-api.js';
import { COUNT, createRandom, FIRST_SEED, type Random } from './random.js';
import { createInMemoryHubs, type InMemoryHubs } from './world.js';

const DELAYED = ['prepare', 'notice', 'reconnect', 'apply', 'secure', 'return'] as const;

/**
 * Gives some clusters a ManifestWork or a KlusterletConfig. The target has it too, or its loss is accepted, or neither.
 *
 * @returns the consent, and whether the migration must be refused
 */
function addDependencies(
  { source, target, names }: InMemoryHubs,
  random: Random,
): { accept: string[]; isUnsafe: boolean } {
  const accept: string[] = [];
  let isUnsafe = false;
  for (const name of names) {
    const objects = {
      WorksStayBehind: { ...HUB_KINDS.work, metadata: { namespace: name, name: 'shop' }, spec: {} },
      KlusterletSettingsStayBehind: {
        ...HUB_KINDS.klusterletConfig,
        metadata: { name },
        spec: { priorityClassName: 'high' },
      },
    };
    for (const [reason, object] of Object.entries(objects).filter(() => random(4) === 0)) {
      source.create(object);
      if (object.kind === 'KlusterletConfig')
        source.edit('ManagedCluster', name, {
          metadata: { annotations: { [CLUSTER_ANNOTATIONS.klusterletConfig]: name } },
        });
      const choice = random(8);
      if (choice === 0) isUnsafe = true;
      else if (choice < 3) accept.push(`${reason}:${name}`);
      else target.create(object);
    }
  }
  return { accept, isUnsafe };
}

/**
 * Cancellations, outages of each party and of the workflow, lost responses, and attempts that freeze between a read and
 * its write.
 */
function randomFaults({ clock }: InMemoryHubs, random: Random): Faults {
  const downUntil = { global: 0, source: 0, target: 0 };
  const cancelAt = random(40);
  let ordered = 0;
  return {
    before(_, { cancel }) {
      if ((ordered += 1) === cancelAt) cancel();
      return clock.sleep(random(60) === 0 ? random(600_000) : random(300));
    },
    async attempt({ party }, perform) {
      if (random(70) === 0) downUntil[party] = clock.now() + random(900_000);
      if (clock.now() < downUntil[party]) throw new Error(`${party} is unavailable`);
      const answer = await perform();
      if (random(25) === 0) throw new Error('the response was lost');
      return answer;
    },
    requests:
      () =>
      async ({ verb, kind }, perform) => {
        if (verb !== 'get' || random(4) === 0) await clock.sleep(random(200));
        if (verb === 'replace' && kind === 'ManagedCluster' && random(40) === 0)
          await clock.sleep(random(600_000));
        if (random(60) === 0) throw kubeError(503, 'ServiceUnavailable');
        const answer = perform();
        if (random(60) === 0) throw kubeError(0, 'Unreachable');
        return answer;
      },
  };
}

async function runSchedule(seed: number): Promise<{ findings: string[]; results: string[] }> {
  const random = createRandom(seed);
  const delay = (): string => ['never', `${random(3000)}ms`, `${random(240)}s`][random(3)] ?? '';
  const randomDelays = (): DelaySettings =>
    Object.fromEntries(DELAYED.filter(() => random(5) === 0).map((setting) => [setting, delay()]));
  const world = await createInMemoryHubs(
    Object.fromEntries(Array.from({ length: 1 + random(4) }, (_, index) => [`c${index}`, randomDelays()])),
    () => random(1500),
  );
  const spec = { supportedConfigs: { stageTimeout: '2m' } };
  const { accept, isUnsafe } = addDependencies(world, createRandom(`dependencies ${seed}`));
  const first = await runEpoch(world, { spec, accept, ...randomFaults(world, random) });
  const { clusters } = world.oracle();
  const misreported = Object.entries(resultsOf(first)).filter(
    ([name, result]) =>
      !result.endsWith('Pending') && clusters[name] !== (result === 'Migrated' ? 'hub-b' : 'hub-a'),
  );

  // Clear all faults. A single request must then finish the remaining work.
  for (const name of world.names) world.setDelays(name, {});
  await world.clock.drive(world.clock.sleep(600_000));
  const { Validating, Rollbacking, Cleaning } = first.stages;
  const isFinished = [Validating, Rollbacking, Cleaning].every(
    (stage) => stage === undefined || stage.reason === 'Done',
  );
  const last = isFinished
    ? first
    : await runEpoch(world, {
        spec,
        accept,
        after: first,
        operation: first.phase === 'Failed' ? 'Rollback' : 'Clean',
      });
  const findings = [
    ...misreported.map(([name, result]) => `${name} was reported as ${result} on ${clusters[name]}`),
    ...(await auditWorld(world, last)),
    ...(isUnsafe && Validating?.reason === 'Done' ? ['a loss was not refused'] : []),
    ...(!isUnsafe && Validating?.message.includes(' lacks ')
      ? [`a healthy migration was refused: ${Validating.message}`]
      : []),
  ];
  return {
    findings: findings.map((finding) => `seed ${seed}: ${finding}`),
    results: Object.values(resultsOf(first)),
  };
}

it(
  `no cluster is stranded, uninstalled or misreported, or loses an object, in ${COUNT} random schedules from seed ${FIRST_SEED} [M7.3] [M7.4] [M4.1] [M4.2] [M4.3] [M4.4] [M4.5] [M4.7] [M12.3]`,
  { timeout: COUNT * 3000 },
  async () => {
    const findings: string[] = [];
    const results = new Set<string>();
    for (let seed = FIRST_SEED; seed < FIRST_SEED + COUNT && findings.length < 20; seed += 1) {
      const schedule = await runSchedule(seed);
      findings.push(...schedule.findings);
      for (const result of schedule.results) results.add(result);
    }
    expect(findings).toEqual([]);
    if (COUNT >= 200)
      expect([...results].sort()).toEqual([
        'CleanupPending',
        'Migrated',
        'RollbackPending',
        'RolledBack',
        'Untouched',
      ]);
  },
);
