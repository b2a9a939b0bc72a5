import { expect, it } from 'vitest';
import { createBroker } from './broker.js';
import { auditWorld, resultsOf, runEpoch, type EpochOptions } from './driver.js';
import { createInMemoryHubs, type InMemoryHubs } from './world.js';

const withTimeout = (seconds: number): Pick<EpochOptions, 'spec'> => ({
  spec: { supportedConfigs: { stageTimeout: `${seconds}s` } },
});
const TIMEOUTS = [
  { timeout: 15, limit: 30 },
  { timeout: 720, limit: 785 },
];

/** Returns the phase that the migration shows. */
const phaseOf = (world: InMemoryHubs): unknown =>
  (world.global.peek('ManagedClusterMigration', 'move', 'global')?.status as { phase?: string } | undefined)
    ?.phase;

/** Counts the seconds of virtual time that the migration spends in Registering. */
function timeRegistering(world: InMemoryHubs): { seconds: number } {
  const spent = { seconds: 0 };
  const tick = (): void => {
    if (phaseOf(world) === 'Registering') spent.seconds += 1;
    world.clock.after(1000, tick);
  };
  tick();
  return spent;
}

it.each(TIMEOUTS)(
  'with the target down, Registering with a timeout of $timeout s ends within $limit s [M4.9]',
  async ({ timeout, limit }) => {
    const world = await createInMemoryHubs({ a: { reconnect: 'never' } });
    const spent = timeRegistering(world);
    const outcome = await runEpoch(world, {
      ...withTimeout(timeout),
      attempt: ({ party }, work) =>
        party === 'target' && spent.seconds + Number(phaseOf(world) === 'Registering') > 0
          ? Promise.reject(new Error('the hub is down'))
          : work(),
    });
    expect(outcome.stages.Registering?.message).toContain('the hub is down');
    expect(spent.seconds).toBeGreaterThanOrEqual(timeout);
    expect(spent.seconds).toBeLessThanOrEqual(limit);
    expect(world.oracle().clusters).toEqual({ a: 'hub-a' });
  },
);

it.each(TIMEOUTS)(
  'over CloudEvents with the target down, Registering with a timeout of $timeout s ends within $limit s [M4.9]',
  async ({ timeout, limit }) => {
    const world = await createInMemoryHubs({ a: { reconnect: 'never' } });
    const spent = timeRegistering(world);
    const broker = createBroker(world, {
      deliver: (message) =>
        message.receiver === 'hub-b' && (spent.seconds > 0 || phaseOf(world) === 'Registering')
          ? []
          : [message],
    });
    const outcome = await runEpoch(world, { ...broker, ...withTimeout(timeout) });
    expect(outcome.stages.Registering).toEqual({
      reason: 'Timeout',
      message: 'hub-b: its agent has not reported on Registering',
    });
    expect(spent.seconds).toBeGreaterThanOrEqual(timeout);
    expect(spent.seconds).toBeLessThanOrEqual(limit);
  },
);

it('after an outage of Drover, the last attempt of Registering waits for an agent that reconnects late [M4.6] [M4.9]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  let agentIsBackAt: number | undefined;
  const outcome = await runEpoch(world, {
    ...withTimeout(15),
    attempt({ step }, work) {
      if (step === 'awaitProven') agentIsBackAt ??= world.clock.now() + 345_000;
      return world.clock.now() < (agentIsBackAt ?? 0) ? Promise.reject(new Error('reconnecting')) : work();
    },
    // The workflow gets the first failure five minutes late.
    beforeAnswer: () => world.clock.sleep((agentIsBackAt ?? 0) - 45_000 - world.clock.now()),
  });
  expect([resultsOf(outcome), await auditWorld(world, outcome)]).toEqual([{ a: 'Migrated' }, []]);
  expect(outcome.phase).toBe('Completed');
});
