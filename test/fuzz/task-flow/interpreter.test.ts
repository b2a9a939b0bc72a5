import { describe, expect, test } from 'vitest';
import type { FailureRule } from '../../../api/task-flow/flow.js';
import { failed, pending, transient, unreachable } from 'drover/operator';
import { InterpreterDriver } from './interpreter-driver.js';
import { DELETED, each, PAUSED, task, defineThing, wait } from './thing.js';

const HOUR = 3_600_000;
const FAILURE = failed('No', 'it does not work');

/** Tasks a, b and c. Task b returns `outcome`, or throws it if it is an error. */
function abc(outcome: unknown, onFailure?: FailureRule<'failed' | 'running'>) {
  const script = { outcome, calls: [] as string[], plans: 0 };
  const step = (name: string) =>
    task(name, {
      run(c) {
        script.calls.push(`${name}${c.round}`);
        if (name !== 'b') return Promise.resolve();
        return script.outcome instanceof Error
          ? Promise.reject(script.outcome)
          : Promise.resolve(script.outcome as undefined);
      },
    });
  return {
    script,
    step,
    rig: new InterpreterDriver(
      defineThing({ tasks: ['a', 'b', 'c'].map(step), plan: () => (script.plans += 1), onFailure }),
    ),
  };
}

describe('failures', () => {
  test('[F2.2] [F4.1] [F4.2] [F4.4] starting over keeps the status, plan and retry count until the flow is archived (ob-operator 94)', async () => {
    const { rig: env, script } = abc(FAILURE, { maxRetry: 2, failureStatus: 'running' });
    await env.run(2900);
    expect(script.calls.join()).toBe('a0,b0,a1,b1');
    await env.run(HOUR);
    expect([script.calls.length, script.plans, env.trace, env.reason('Archived')]).toEqual([
      6,
      1,
      ['new', 'Failed'],
      'Archived',
    ]);
    expect(env.object.status).not.toHaveProperty('operationContext');
  });

  test('[F2.2] [F4.1] a new generation ends the backoff and recomputes the plan', async () => {
    const { rig: env, script } = abc(FAILURE);
    await env.run(HOUR);
    script.outcome = undefined;
    await env.change().run();
    expect([script.plans, env.object.status?.observedGeneration]).toEqual([2, 2]);
  });

  test('[F3.3] [F3.4] [F3.5] transient errors keep the round until the deadline (ob-operator 290)', async () => {
    const { rig: env, script } = abc(transient('busy'), { failureStatus: 'failed' });
    await env.run(HOUR / 2 - 1);
    expect([[...new Set(script.calls)], env.reason('Progressing')]).toEqual([['a0', 'b0'], 'Retrying']);
    await env.run();
    expect(env.trace).toEqual(['new', 'failed']);
    expect(env.events.at(-1)).toMatch(/DeadlineExceeded.*busy/);
  });

  test('[F3.6] [F5.5] [F6.1] the deadline is suspended while the peer is unreachable and while the object is paused', async () => {
    const { rig: env, script } = abc(unreachable('silent'), { failureStatus: 'failed' });
    expect((await env.run(HOUR)).reason('Progressing')).toBe('PeerUnreachable');
    script.outcome = pending('not yet');
    await env.run(HOUR / 4);
    const calls = script.calls.length;
    await env.change(PAUSED).run(HOUR);
    expect(script.calls).toHaveLength(calls);
    expect((await env.change({ blocked: undefined }).run(HOUR / 5)).trace).toEqual(['new']);
    expect((await env.run(HOUR / 5)).trace).toEqual(['new', 'failed']);
  });

  test('[F4.5] a deletion is never archived', async () => {
    const { rig: env } = abc(FAILURE);
    await env.change(DELETED).run(12 * HOUR);
    expect([env.trace.at(-1), env.reason('DeletionBlocked')]).toEqual(['deleting', 'BackingOff']);
  });

  test('[F3.7] an interrupted task is settled under its old key before it runs again', async () => {
    const calls: string[] = [];
    const note = (what: string, key: string) => Promise.resolve(void calls.push(`${what} ${key}`));
    const env = new InterpreterDriver(
      defineThing({
        tasks: [
          task('t', {
            run: (c) => note('run', c.key).then(() => pending('')),
            settle: (c) => note('settle', c.key),
          }),
        ],
      }),
    );
    await (await env.run(0)).hint('retry').run(0);
    expect(calls).toEqual(['run u/1/f1/t0/0', 'settle u/1/f1/t0/0', 'run u/1/f1/t0/1']);
  });

  test('[F3.1] after an item fails, no new item starts, running items finish, and a retry runs the rest', async () => {
    const calls: string[] = [];
    const one = task('one', {
      run: (c) => (calls.push(c.item) === 1 ? Promise.reject(FAILURE) : Promise.resolve()),
    });
    const env = new InterpreterDriver(
      defineThing({
        tasks: [each('all', { items: () => ['x', 'y', 'z'], parallel: 2, tasks: [one] })],
        onFailure: { strategy: 'retry from current' },
      }),
    );
    await env.run(HOUR);
    expect(calls.join()).toBe('x,y,x,z');
  });

  test('[F1.8] an invalid task result and an oversized plan are failures', async () => {
    expect((await abc(42).rig.run()).events.at(-1)).toContain('InvalidResult');
    const large = new InterpreterDriver(
      defineThing({ plan: () => 'x'.repeat(20_000), tasks: [wait('w', { until: () => true })] }),
    );
    expect((await large.run()).events.at(-1)).toContain('TooLarge: the plan is 20002 bytes');
  });

  test.each([
    ['SelectLoop', (status: string) => (status === 'running' ? 'resting' : 'running')],
    ['InvalidResult', () => 'elsewhere'],
    ['Error', (status: string) => JSON.parse(status) as string],
  ])('[F2.1] a faulty select is reported as %s', async (reason, select) => {
    const env = new InterpreterDriver(
      defineThing(
        { tasks: [wait('w', { until: () => true })] },
        { select: ({ status }) => select(status) as 'running' },
      ),
    );
    expect((await env.run(HOUR)).reason('Ready')).toBe(reason);
  });
});

describe('[F6.4] verbs', () => {
  const STATES = {
    idle: () => abc(undefined),
    waiting: () => abc(pending('not yet')),
    'backing off': () => abc(FAILURE),
    held: () => abc(FAILURE, { strategy: 'Pause' }),
    archived: () => abc(FAILURE, { maxRetry: 0 }),
    terminal: () => abc(FAILURE, { failureStatus: 'failed' }),
    deleting() {
      const created = abc(FAILURE);
      created.rig.change(DELETED);
      return created;
    },
  };
  // Each cell is either the rejection reason, or the tasks that run followed by the final status.
  test.each([
    ['idle', 'running', 'NothingToRetry', 'NothingToSkip', 'resting'],
    ['waiting', 'new', 'b1 c1 running', 'c1 running', 'resting'],
    ['backing off', 'new', 'b1 c1 running', 'c1 running', 'resting'],
    ['held', 'new', 'b1 c1 running', 'c1 running', 'resting'],
    ['archived', 'Failed', 'b1 c1 running', 'c1 running', 'resting'],
    ['terminal', 'failed', 'NothingToRetry', 'NothingToSkip', 'resting'],
    ['deleting', 'deleting', 'b1 c1 deleting', 'c1 deleting', 'Deleting'],
  ] as const)('handles cancel, retry, skip and reset when the object is %s', async (state, ...expected) => {
    const found = ['cancel', 'retry', 'skip', 'reset'].map(async (verb) => {
      const { rig: env, script } = STATES[state]();
      await env.run();
      Object.assign(script, { outcome: undefined, calls: [] });
      await env.hint(verb, 'resting').run(HOUR);
      return env.answers[0] === 'Successful' ? [...script.calls, env.trace.at(-1)].join(' ') : env.answers[0];
    });
    expect(await Promise.all(found)).toEqual(expected);
  });
});

describe('after an upgrade or a takeover from another operator', () => {
  test('[F1.3] a flow in progress keeps its task order, and waits for a task that was renamed', async () => {
    const { rig: env, script, step } = abc(pending('not yet'));
    await env.run();
    Object.assign(script, { outcome: undefined, calls: [] });
    const tasks = ['c', 'renamed', 'a'].map(step);
    env.definition = defineThing({ tasks });
    expect((await env.run(HOUR)).reason('Progressing')).toBe('TaskUnknown');
    env.definition = defineThing({ tasks }, { formerTasks: [step('b')] });
    await env.run(HOUR);
    expect([script.calls, env.trace]).toEqual([
      ['b0', 'c0'],
      ['new', 'running'],
    ]);
  });

  const at = { name: 'work', tasks: ['a', 'b', 'c'], task: 'b', idx: 2 };
  test.each([
    ['b0,c0', 'new', { ...at, taskStatus: 'running' }],
    ['c0', 'new', { ...at, taskStatus: 'successful' }],
    ['a1,b1,c1', 'new', { ...at, taskStatus: 'failed' }],
    ['a0,b0,c0', 'new', { ...at, tasks: ['b', 'a', 'c'], idx: 1 }],
    ['a0,b0,c0', 'new', { name: 'work' }],
    ['StatusUnknown', 'new', { task: 'b' }],
    ['StatusUnknown', 'new', { ...at, task: 'z' }],
    ['StatusUnknown', 'upgrade', at],
    ['Failed', 'Failed', undefined],
  ])(
    '[F2.6] results in %s after adopting status "%s" with context %j',
    async (expected, status, operationContext) => {
      const { rig: env, script } = abc(undefined);
      env.object.status = { status, operationContext };
      await env.run(HOUR);
      expect(script.calls.join() || env.reason('Ready')).toBe(expected);
      expect((await env.hint('reset', 'resting').run()).reason('Ready')).toBe('Resting');
    },
  );
});
