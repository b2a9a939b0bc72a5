/** Generated definitions under any order of results, lost messages, failures and rescue verbs. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { failed, pending, transient, unreachable } from 'drover/operator';
import type { Attempt } from 'drover/operator';
import { InterpreterDriver } from './interpreter-driver.js';
import { DELETED, each, PAUSED, task, defineThing } from './thing.js';

const OUTCOMES = {
  done: undefined,
  pending: pending(''),
  failed: failed('No', ''),
  transient: transient(''),
  silent: unreachable(''),
};

const shapes = fc.record({
  /** The number of items of each task, or 0 for a plain task. */
  widths: fc.array(fc.nat(3), { minLength: 1, maxLength: 4 }),
  parallel: fc.integer({ min: 1, max: 3 }),
  onFailure: fc.constantFrom(
    { maxRetry: 1 },
    { strategy: 'retry from current' },
    { strategy: 'Pause' },
    { failureStatus: 'failed' },
    { failureStatus: 'running' },
  ),
});
const scriptEvents = fc.oneof(
  {
    weight: 14,
    arbitrary: fc.record({
      pick: fc.nat(5),
      loss: fc.constantFrom(undefined, undefined, undefined, undefined, 'call', 'answer'),
      outcome: fc.constantFrom('done', 'done', 'done', 'pending', 'failed', 'transient', 'silent'),
    }),
  },
  { weight: 4, arbitrary: fc.integer({ min: 100, max: 3000 }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      'retry',
      'skip',
      'cancel',
      'reset',
      'edit',
      'pause',
      'resume',
      'resume',
      'delete',
    ),
  },
);

/** Builds a definition whose tasks record violations of the workflow's invariants. */
function createObservedDefinition({
  widths,
  parallel,
  onFailure,
}: typeof shapes extends fc.Arbitrary<infer T> ? T : never) {
  const world = {
    outcome: 'done' as keyof typeof OUTCOMES,
    failures: 0,
    done: new Set<string>(),
    wrong: [] as string[],
  };
  const keys = new Map<string, Set<string>>();
  const run = (name: string) => (c: Attempt) => {
    const effect = `${c.status}/${name}/${c.item}`;
    const used = (keys.get(effect) ?? new Set<string>()).add(c.key);
    keys.set(effect, used);
    if (used.size > 1 + world.failures + driver.answers.length)
      world.wrong.push(`${effect} has a new key without a failure or a rescue`);
    if (driver.object.status?.status !== c.status)
      world.wrong.push(`${effect} runs before its status is written`);
    if (driver.standing.blocked !== undefined) world.wrong.push(`${effect} runs during a pause`);
    if (world.outcome === 'done') world.done.add(effect);
    if (world.outcome === 'failed') world.failures += 1;
    const outcome = OUTCOMES[world.outcome];
    return outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome);
  };
  const tasks = widths.map((width, index) => {
    const one = task(`t${index}`, { run: run(`t${index}`), settle: () => Promise.resolve() });
    return width === 0
      ? one
      : each(`e${index}`, { items: () => ['x', 'y', 'z'].slice(0, width), parallel, tasks: [one] });
  });
  const driver: InterpreterDriver = new InterpreterDriver(defineThing({ tasks, plan: () => 1, onFailure }));
  const isComplete = (status: string): boolean =>
    [...world.done].filter((effect) => effect.startsWith(status)).length ===
    widths.reduce((sum, width) => sum + Math.max(1, width), 0);
  return { rig: driver, world, isComplete };
}

test('[F3.3] [F5.3] [F5.4] no incomplete flow is reported as done, keys change only after a failure or rescue, and a verb can recover from every state (ob-operator 66, 95, 97)', async () => {
  const property = fc.asyncProperty(
    shapes,
    fc.array(scriptEvents, { maxLength: 120, size: 'max' }),
    async (shape, script) => {
      const { rig: driver, world, isComplete } = createObservedDefinition(shape);
      const changes = { edit: undefined, pause: PAUSED, resume: { blocked: undefined }, delete: DELETED };
      const mayBeIncomplete = script.includes('skip');
      for (const event of script) {
        driver.start();
        if (typeof event === 'number') {
          driver.now += event;
        } else if (typeof event === 'object') {
          world.outcome = event.outcome;
          await driver.answer([...driver.open.keys()][event.pick % driver.open.size] ?? 'main', event.loss);
        } else if (event in changes) {
          driver.change(changes[event as keyof typeof changes]);
        } else {
          driver.hint(event, 'new');
        }
        if (driver.trace.includes('running') && !mayBeIncomplete && !isComplete('new'))
          world.wrong.push('running too early');
      }
      world.outcome = 'done';
      await driver.change(changes.resume).run(700_000);
      await driver.hint(driver.trace.at(-1) === 'failed' ? 'reset' : 'retry', 'new').run(700_000);
      const isDeleted = script.includes('delete');
      expect(world.wrong).toEqual([]);
      expect(isDeleted ? driver.state.ending : driver.reason('Ready')).toBe(isDeleted ? 'over' : 'Running');
      expect(mayBeIncomplete || isComplete(isDeleted ? 'deleting' : 'new')).toBe(true);
      expect(driver.trace[0]).toBe('new');
    },
  );
  await fc.assert(property, { numRuns: Number(process.env.DROVER_FUZZ_CASES ?? 300), seed: 1 });
}, 600_000);
