/** Random schedules. DROVER_SCHEDULES sets how many run, and DROVER_SEED sets the first seed. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import type { Knobs } from '../../../local/hubs/simulator/knobs.js';
import { auditWorld, resultsOf, runEpoch, type Faults } from './driver.js';
import { kubeError } from './memory-api.js';
import { createWorld, type World } from './world.js';

const COUNT = Number(process.env.DROVER_SCHEDULES ?? 200);
const FIRST = Number(process.env.DROVER_SEED ?? 0);
const DELAYED = ['prepare', 'notice', 'reconnect', 'apply', 'secure', 'return'] as const;

/** Returns a seeded generator of random integers below a bound. */
function diceOf(seed: number): (below: number) => number {
  let state = createHash('sha256').update(String(seed)).digest().readUInt32BE();
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

/**
 * Cancellations, outages of each party and of the workflow, lost responses, and attempts that freeze between a read and
 * its write.
 */
function faultsOf({ clock }: World, roll: (below: number) => number): Faults {
  const awayUntil = { global: 0, source: 0, target: 0 };
  const cancelAt = roll(40);
  let ordered = 0;
  return {
    before(_, { cancel }) {
      if ((ordered += 1) === cancelAt) cancel();
      return clock.sleep(roll(60) === 0 ? roll(600_000) : roll(300));
    },
    async attempt({ party }, perform) {
      if (roll(70) === 0) awayUntil[party] = clock.now() + roll(900_000);
      if (clock.now() < awayUntil[party]) throw new Error(`${party} is unavailable`);
      const answer = await perform();
      if (roll(25) === 0) throw new Error('the response was lost');
      return answer;
    },
    requests:
      () =>
      async ({ verb, kind }, perform) => {
        if (verb !== 'get' || roll(4) === 0) await clock.sleep(roll(200));
        if (verb === 'replace' && kind === 'ManagedCluster' && roll(40) === 0)
          await clock.sleep(roll(600_000));
        if (roll(60) === 0) throw kubeError(503, 'ServiceUnavailable');
        const answer = perform();
        if (roll(60) === 0) throw kubeError(0, 'Unreachable');
        return answer;
      },
  };
}

async function play(seed: number): Promise<{ findings: string[]; results: string[] }> {
  const roll = diceOf(seed);
  const delay = (): string => ['never', `${roll(3000)}ms`, `${roll(240)}s`][roll(3)] ?? '';
  const knobs = (): Knobs =>
    Object.fromEntries(DELAYED.filter(() => roll(5) === 0).map((knob) => [knob, delay()]));
  const world = await createWorld(
    Object.fromEntries(Array.from({ length: 1 + roll(4) }, (_, index) => [`c${index}`, knobs()])),
    () => roll(1500),
  );
  const spec = { supportedConfigs: { stageTimeout: '2m' } };
  const first = await runEpoch(world, { spec, ...faultsOf(world, roll) });
  const { clusters } = world.oracle();
  const untrue = Object.entries(resultsOf(first)).filter(
    ([name, result]) =>
      !result.endsWith('Pending') && clusters[name] !== (result === 'Migrated' ? 'hub-b' : 'hub-a'),
  );

  // Clear all faults. A single request must then finish the remaining work.
  for (const name of world.names) world.setKnobs(name, {});
  await world.clock.drive(world.clock.sleep(600_000));
  const { Validating, Rollbacking, Cleaning } = first.stages;
  const isFinished = [Validating, Rollbacking, Cleaning].every(
    (stage) => stage === undefined || stage.reason === 'Done',
  );
  const last = isFinished
    ? first
    : await runEpoch(world, {
        spec,
        after: first,
        operation: first.phase === 'Failed' ? 'Rollback' : 'Clean',
      });
  const findings = [
    ...untrue.map(([name, result]) => `${name} was reported as ${result} on ${clusters[name]}`),
    ...(await auditWorld(world, last)),
  ];
  return {
    findings: findings.map((finding) => `seed ${seed}: ${finding}`),
    results: Object.values(resultsOf(first)),
  };
}

it(
  `no cluster is stranded, uninstalled or misreported in ${COUNT} random schedules [M4.1] [M4.2] [M4.3] [M4.4] [M4.5] [M4.7] [M12.3]`,
  { timeout: COUNT * 3000 },
  async () => {
    const findings: string[] = [];
    const results = new Set<string>();
    for (let seed = FIRST; seed < FIRST + COUNT && findings.length < 20; seed += 1) {
      const played = await play(seed);
      findings.push(...played.findings);
      for (const result of played.results) results.add(result);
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
