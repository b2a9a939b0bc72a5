import { expect, test } from 'vitest';
import { failed, pending } from 'drover/operator';
import { findFlowExitCode } from '../../../client/cli/task-flow/work/watch.js';
import { initialFlowState } from '../../../workflows/task-flow/state.js';
import { InterpreterDriver } from './interpreter-driver.js';
import { defineThing, DELETED, PAUSED, task } from './thing.js';

const WEEK = 7 * 86_400_000;

/** A thing whose only task takes notes and then does what the script says. */
function failingThing(startOver: 'failed'[] = ['failed']) {
  const script = { outcome: 'fail' as 'fail' | 'wait' | 'succeed', starts: 0 };
  const work = task('work', {
    run({ notes }) {
      if (notes === undefined) return Promise.resolve(pending('starting', { notes: (script.starts += 1) }));
      if (script.outcome === 'fail') return Promise.reject(failed('No', 'the spec is wrong'));
      return Promise.resolve(script.outcome === 'wait' ? pending('not yet') : undefined);
    },
  });
  const definition = defineThing({ tasks: [work], onFailure: { failureStatus: 'failed' } }, { startOver });
  return { script, driver: new InterpreterDriver(definition) };
}

function replaceWorkflow(driver: InterpreterDriver): InterpreterDriver {
  driver.state = initialFlowState('u/2');
  return driver;
}

test('[F2.8] a failed object starts over once for each new spec, without the notes of the failed attempt', async () => {
  const { driver, script } = failingThing();
  await driver.run(WEEK);
  expect([driver.trace.join(), script.starts]).toEqual(['new,failed', 1]);
  await driver.change().run(WEEK);
  expect([driver.trace.join(), script.starts]).toEqual(['new,failed,new,failed', 2]);
  script.outcome = 'succeed';
  await driver.change().run(WEEK);
  expect([driver.trace.at(-1), driver.object.status?.observedGeneration]).toEqual(['running', 3]);
  expect(driver.events.filter((event) => event.startsWith('StartedOver'))).toHaveLength(2);
});

test('[F2.8] a spec that arrives while the flow is failing is not lost', async () => {
  const { driver, script } = failingThing();
  script.outcome = 'wait';
  await driver.run();
  await driver.change().run();
  script.outcome = 'fail';
  await driver.run(WEEK);
  expect(driver.trace.join()).toBe('new,failed,new,failed');
});

test('[F2.8] [F2.6] a new workflow starts over only if the spec has changed since the failure', async () => {
  const { driver, script } = failingThing();
  await driver.change().run(WEEK);
  await replaceWorkflow(driver).run(WEEK);
  expect(script.starts).toBe(1);
  await replaceWorkflow(driver).change().run(WEEK);
  expect(script.starts).toBe(2);
});

test.each([
  { generation: 1, starts: 1 },
  { generation: 2, starts: 2 },
])(
  '[F2.8] without a record of the failed generation, generation $generation has $starts attempts in all',
  async ({ generation, starts }) => {
    const { driver, script } = failingThing([]);
    await driver.run(WEEK);
    // Earlier releases carry no generation across continue-as-new.
    delete driver.state.statusGeneration;
    driver.object.metadata.generation = generation;
    driver.definition = { ...driver.definition, startOver: ['failed'] };
    await driver.run(WEEK);
    expect(script.starts).toBe(starts);
    await driver.change().run(WEEK);
    expect(script.starts).toBe(starts + 1);
  },
);

test('[F2.8] a pause delays the start, and a deletion prevents it', async () => {
  const { driver, script } = failingThing();
  await driver.run();
  await driver.change(PAUSED).change().run(60_000);
  expect(script.starts).toBe(1);
  await driver.change({ blocked: undefined }).run();
  expect(script.starts).toBe(2);
  await driver.change().change(DELETED).run();
  expect(driver.trace.join()).toBe('new,failed,new,failed,deleting');
});

test('[F2.8] [F6.4] an object that a user resets to the terminal status stays there', async () => {
  const { driver, script } = failingThing();
  script.outcome = 'wait';
  await driver.run();
  await driver.change().run();
  await driver.hint('reset', 'failed').run(WEEK);
  expect(driver.trace.join()).toBe('new,failed');
});

test.each([
  { startOver: ['failed' as const], code: undefined },
  { startOver: [], code: 1 },
])(
  '[F2.8] after a new spec, flow watch reports the old failure only if it is final: $startOver',
  async ({ startOver, code }) => {
    const { driver } = failingThing(startOver);
    await driver.run();
    expect(findFlowExitCode(driver.object)).toBe(1);
    expect(findFlowExitCode(driver.change().object)).toBe(code);
  },
);

test('[F1.1] only a terminal status can start over', () => {
  const tasks = [task('work', { run: () => Promise.resolve() })];
  expect(() => defineThing({ tasks }, { startOver: ['running'] })).toThrow(
    'startOver has "running", which is not terminal; the terminal statuses are: failed',
  );
});
