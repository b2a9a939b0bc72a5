import { describe, expect, it } from 'vitest';
import type { RunDescription, Runs } from '../../../temporal/runs.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { Delivery, RunKind, RunView, StartDecision } from '../kind.js';
import { createRunReconciler } from './reconciler.js';
import { createStartLimiter } from './start-limiter.js';

const OPEN: RunView = {
  ended: false,
  isContinuation: false,
  hasReported: false,
  cancelKnown: false,
  deliveries: [],
  deleting: false,
  held: true,
  inherited: false,
  forceRelease: false,
};
const object: Cacheable = { metadata: { name: 'o', namespace: 'ns', uid: 'u' } };

/** A kind that records its calls, and a scripted Temporal. */
function setup(view: Partial<RunView> = {}) {
  const world = {
    now: 1_000_000,
    calls: [] as string[],
    view: { ...OPEN, ...view },
    run: undefined as RunDescription | undefined,
    /** The run with the recorded run id, when a different run is the latest. */
    recorded: undefined as RunDescription | undefined,
    unreachable: false,
    stillActing: undefined as number | undefined,
    again: undefined as number | undefined,
    starting: false,
    isOwn: true,
    mayBegin: true,
    isFirst: true,
    where: { clusterId: 'this', namespaceId: 'here' },
    decision: undefined as StartDecision | undefined,
    refusal: undefined as Error | undefined,
  };
  const recordCall =
    (name: string) =>
    (...args: unknown[]) => {
      world.calls.push([name, ...args.slice(1).filter((arg) => typeof arg === 'string')].join(' '));
      return Promise.resolve();
    };
  const kind: RunKind<Cacheable> = {
    words: { one: 'object', several: 'objects' },
    workflowType: 'work',
    idPrefix: 'id',
    state: () => world.view,
    view: () => world.view,
    workflowId: () => 'id',
    logFields: () => ({ execution: 'ns/object' }),
    prepareStart: () => {
      world.calls.push('prepareStart');
      if (world.refusal !== undefined) return Promise.reject(world.refusal);
      return Promise.resolve(
        world.decision ?? {
          kind: 'start',
          prepared: { start, adopt: () => Promise.resolve(world.isOwn), record: recordCall('record') },
        },
      );
    },
    isStarting: () => Promise.resolve(world.starting),
    cancelBeforeStart: recordCall('cancelBeforeStart'),
    alive: async () => {
      await recordCall('alive')();
      return world.again;
    },
    held: recordCall('held'),
    closed: async () => {
      await recordCall('closed')();
      return world.stillActing;
    },
    lost: recordCall('lost'),
    mismatch: recordCall('mismatch'),
    blocked: recordCall('blocked'),
    beforeRelease: recordCall('beforeRelease'),
    disown: recordCall('disown'),
    release: recordCall('release'),
  };
  const start = () => {
    world.calls.push('start');
    if (world.run?.state === 'Completed') return Promise.resolve({ kind: 'exists' as const });
    world.run ??= running;
    return Promise.resolve({ kind: 'started' as const, runId: 'r' });
  };
  const runs: Pick<Runs, 'describe' | 'signalCancel' | 'terminate' | 'readIdentity'> = {
    readIdentity: () => Promise.resolve(world.where),
    describe: (_, { runId } = {}) => {
      world.calls.push('describe');
      if (runId !== undefined) return Promise.resolve(world.recorded);
      return world.unreachable ? Promise.reject(new Error('unreachable')) : Promise.resolve(world.run);
    },
    terminate: (_, reason) => {
      world.calls.push(`terminate ${reason}`);
      if (world.run?.state !== 'Running') return Promise.resolve('notRunning');
      world.run = { ...world.run, state: 'Terminated' };
      return Promise.resolve('accepted');
    },
    signalCancel: (_, request) => {
      world.calls.push(`signal ${request.via}`);
      return Promise.resolve(world.run?.state === 'Running' ? 'accepted' : 'notRunning');
    },
  };
  const noop = (): void => undefined;
  const enqueued: string[] = [];
  const limiter = createStartLimiter({ maxSlots: 1, holdMs: 60_000, enqueue: (key) => enqueued.push(key) });
  const controller = createRunReconciler({
    kind,
    runs: runs,
    temporal: { clusterId: 'this', namespaceId: 'here' },
    times: { silenceMs: 60_000, firstDescribeMs: 30_000, deleteWaitMs: 120_000 },
    log: { debug: noop, info: noop, warn: noop, error: noop },
    onStart: noop,
    limiter,
    canStart: () => world.mayBegin,
    isFirst: () => world.isFirst,
    now: () => world.now,
  });
  const reconcile = async () => {
    world.calls.length = 0;
    const after = await controller.reconcile(object);
    return { after, calls: [...world.calls] };
  };
  return { world, controller, reconcile, room: limiter, woken: enqueued };
}

const running: RunDescription = {
  workflowId: 'id',
  runId: 'r',
  firstRunId: 'r',
  state: 'Running',
  startTime: new Date(0),
};
const recorded = { run: { workflowId: 'id', runId: 'r', firstRunId: 'r', namespaceId: 'here' } };

describe('an error or delay that blocks an object [S5.7]', () => {
  it('is reported once it has lasted a second, and the reconcile is still retried', async () => {
    const { world, reconcile } = setup();
    world.refusal = new Error('no space left on the disk');
    await expect(reconcile()).rejects.toThrow('no space');
    expect(world.calls).toEqual(['prepareStart']);
    world.now += 1_000;
    await expect(reconcile()).rejects.toThrow('no space');
    expect(world.calls).toEqual([
      'prepareStart',
      expect.stringMatching(/^held InternalError .*no space left on the disk.*retrying/),
    ]);
    world.refusal = undefined;
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });

  it('is also reported during a deletion', async () => {
    const { world, reconcile } = setup({ deleting: true, ...recorded });
    world.unreachable = true;
    await expect(reconcile()).rejects.toThrow('unreachable');
    world.now += 1_000;
    await expect(reconcile()).rejects.toThrow('unreachable');
    expect(world.calls.filter((call) => call.startsWith('blocked InternalError'))).toHaveLength(1);
  });

  it('is reported as WaitingForTurn after four seconds in the start queue [S5.16]', async () => {
    const { world, reconcile, room } = setup();
    room.acquire('another', 'ns/another');
    expect(await reconcile()).toEqual({ after: 4_000, calls: [] });
    world.now += 4_000;
    const { after, calls } = await reconcile();
    expect(after).toBeUndefined();
    expect(calls).toEqual([expect.stringMatching(/^held WaitingForTurn 1 objects are queued/)]);
    // The controller's own status write enqueues the object again, after the number of waiters has changed.
    room.acquire('third', 'ns/third');
    expect(await reconcile()).toEqual({ after: undefined, calls: [] });
    room.release('another');
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });
});

describe('a polled run', () => {
  it('is polled again after the delay that its kind returns [S5.50]', async () => {
    const { world, reconcile } = setup(recorded);
    world.run = running;
    world.again = 11_000;
    expect(await reconcile()).toEqual({ after: 11_000, calls: ['describe', 'alive'] });
    world.again = undefined;
    world.now += 11_000;
    expect(await reconcile()).toEqual({ after: 60_000, calls: ['describe', 'alive'] });
  });
});

describe('an object without a run', () => {
  it('is prepared, started and recorded, then checked again if the run reports nothing [S5.2]', async () => {
    const { reconcile } = setup();
    expect(await reconcile()).toEqual({ after: 30_000, calls: ['prepareStart', 'start', 'record'] });
  });

  it('is left to its assigned bridge for two seconds, and for as long as this bridge has no free slot [S6.26]', async () => {
    const { world, reconcile, room } = setup();
    world.isFirst = false;
    expect(await reconcile()).toEqual({ after: 2_000, calls: [] });
    room.acquire('another', 'ns/another');
    world.now += 10_000;
    expect(await reconcile()).toEqual({ after: 2_000, calls: [] });
    expect(room.waiting).toBe(0);
    room.release('another');
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });

  it('is left for two seconds to the bridge that is already starting it [S6.26]', async () => {
    const { world, reconcile } = setup({ isContinuation: true });
    world.isFirst = false;
    expect(await reconcile()).toEqual({ after: 2_000, calls: [] });
    world.now += 2_000;
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });

  it('adopts a run that an interrupted start left behind', async () => {
    const { world, reconcile } = setup();
    world.run = { ...running, state: 'Completed' };
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'describe', 'record']);
  });

  it('does not adopt a workflow that the bridge did not start', async () => {
    const { world, reconcile } = setup();
    world.run = { ...running, state: 'Completed' };
    world.isOwn = false;
    expect(await reconcile()).toEqual({
      after: undefined,
      calls: ['prepareStart', 'start', 'describe'],
    });
  });

  it('is not started if its kind decides to wait or to reject it', async () => {
    const { world, reconcile } = setup();
    world.decision = { kind: 'wait', ms: 7 };
    expect(await reconcile()).toEqual({ after: 7, calls: ['prepareStart'] });
    world.decision = { kind: 'refused' };
    expect(await reconcile()).toEqual({ after: undefined, calls: ['prepareStart'] });
  });

  it('is cancelled immediately, but only if Temporal has no run for it', async () => {
    const { world, reconcile } = setup({ cancel: { via: 'Annotation' } });
    expect((await reconcile()).calls).toEqual(['describe', 'cancelBeforeStart']);
    world.run = running;
    expect((await reconcile()).calls).toEqual(['describe', 'prepareStart', 'start', 'record']);
  });

  it('waits while too many runs are not yet picked up, and starts when a slot is freed [S5.16] [S6.13]', async () => {
    const { reconcile, room, woken: enqueued } = setup();
    room.acquire('another', 'ns/another');
    expect(await reconcile()).toEqual({ after: 4_000, calls: [] });
    room.release('another');
    expect(enqueued).toEqual(['ns/o']);
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });

  it('is cancelled immediately while waiting, and leaves the start queue [S5.16] [S6.13]', async () => {
    const { world, reconcile, room, woken: enqueued } = setup();
    room.acquire('another', 'ns/another');
    await reconcile();
    world.view = { ...world.view, cancel: { via: 'Annotation' } };
    expect((await reconcile()).calls).toEqual(['describe', 'cancelBeforeStart']);
    room.release('another');
    expect(enqueued).toEqual([]);
  });

  it('holds its slot until its run reports, shows progress or ends, and does not stay queued after an error', async () => {
    for (const [view, isNotified] of [
      [recorded, true],
      [{ ...recorded, hasReported: true }, false],
      [{ ...recorded, ended: true }, false],
    ] as const) {
      const { world, controller, reconcile, room } = setup();
      await reconcile();
      world.view = { ...world.view, ...view };
      expect(room.acquire('next', 'ns/next')).toBe(false);
      if (isNotified) controller.noteUpdate('u');
      else await reconcile();
      expect(room.acquire('next', 'ns/next')).toBe(true);
    }
    const { world, reconcile, room } = setup({ cancel: {} });
    world.unreachable = true;
    await expect(reconcile()).rejects.toThrow('unreachable');
    expect(room.waiting).toBe(0);
  });

  it('releases its slot when it is rejected or has to wait', async () => {
    for (const decision of [{ kind: 'refused' }, { kind: 'wait', ms: 7 }] as const) {
      const { world, reconcile, room } = setup();
      world.decision = decision;
      await reconcile();
      expect(room.acquire('next', 'ns/next')).toBe(true);
    }
  });

  it('bypasses the start limiter if it belongs to an ongoing run', async () => {
    const { reconcile, room } = setup({ isContinuation: true });
    room.acquire('another', 'ns/another');
    expect((await reconcile()).calls).toEqual(['prepareStart', 'start', 'record']);
  });

  it('is neither ended nor released for 15 seconds while another replica may be starting it', async () => {
    for (const [view, end] of [
      [{ cancel: {} }, ['cancelBeforeStart']],
      [{ deleting: true }, ['beforeRelease neverStarted', 'release']],
    ] as const) {
      const { world, reconcile } = setup(view);
      world.starting = true;
      expect(await reconcile()).toEqual({ after: 1000, calls: ['describe'] });
      world.now += 14_999;
      expect(await reconcile()).toEqual({ after: 1000, calls: ['describe'] });
      world.now += 1;
      expect((await reconcile()).calls).toEqual(['describe', ...end]);
    }
  });
});

describe('while another controller may be active', () => {
  it('objects without a Drover run are not started, ended or released [S5.14]', async () => {
    const { world, reconcile } = setup();
    world.mayBegin = false;
    expect(await reconcile()).toEqual({ after: undefined, calls: [] });
    for (const view of [
      { cancel: {} },
      { deleting: true, held: false },
      { ended: true, inherited: true },
    ] satisfies Partial<RunView>[]) {
      const theirs = setup(view);
      theirs.world.mayBegin = false;
      expect((await theirs.reconcile()).calls).toEqual([]);
    }
  });

  it('Drover runs continue, and objects with the Drover finalizer can be deleted', async () => {
    const { world, reconcile } = setup(recorded);
    world.mayBegin = false;
    world.run = running;
    expect((await reconcile()).calls).toEqual(['describe', 'alive']);
    const deleted = setup({ deleting: true });
    deleted.world.mayBegin = false;
    expect((await deleted.reconcile()).calls).toEqual(['describe', 'beforeRelease neverStarted', 'release']);
  });
});

it('removes the finalizer of a previous controller from an ended object [S1.11]', async () => {
  const { reconcile } = setup({ ended: true, inherited: true });
  expect((await reconcile()).calls).toEqual(['disown']);
});

describe('an object with a run', () => {
  it('follows the recorded run if a foreign run has taken its workflow id', async () => {
    const { world, reconcile } = setup({ run: { workflowId: 'id', runId: 'r' } });
    world.run = { ...running, runId: 'x', firstRunId: 'x' };
    // Temporal no longer has the recorded run.
    world.recorded = undefined;
    expect((await reconcile()).calls).toEqual(['describe', 'describe', 'lost']);
    world.recorded = { ...running, state: 'Terminated' };
    world.now += 60_000;
    expect((await reconcile()).calls).toEqual(['describe', 'describe', 'closed']);
  });

  it('is checked once after the bridge starts, then only after a minute without updates', async () => {
    const { world, controller, reconcile } = setup(recorded);
    world.run = running;
    expect(await reconcile()).toEqual({ after: 60_000, calls: ['describe', 'alive'] });
    world.now += 59_000;
    expect(await reconcile()).toEqual({ after: 1000, calls: [] });
    controller.noteUpdate('u');
    world.now += 59_000;
    expect((await reconcile()).calls).toEqual([]);
    world.now += 1000;
    expect((await reconcile()).calls).toEqual(['describe', 'alive']);
  });

  it('is finalized when its run has closed or is lost [S5.15]', async () => {
    const { world, reconcile } = setup(recorded);
    world.run = { ...running, state: 'Terminated' };
    expect((await reconcile()).calls).toEqual(['describe', 'closed']);
    const lost = setup(recorded);
    expect((await lost.reconcile()).calls).toEqual(['describe', 'lost']);
  });

  it('is checked again, and not released, while parts of a closed run are still active', async () => {
    const { world, controller, reconcile } = setup(recorded);
    world.run = { ...running, state: 'Terminated' };
    world.stillActing = 2000;
    expect(await reconcile()).toEqual({ after: 2000, calls: ['describe', 'closed'] });
    controller.noteUpdate('u');
    world.now += 2000;
    expect((await reconcile()).calls).toEqual(['describe', 'closed']);
    const deleted = setup({ ...recorded, deleting: true });
    deleted.world.run = { ...running, state: 'Terminated' };
    deleted.world.stillActing = 2000;
    expect(await deleted.reconcile()).toEqual({ after: 2000, calls: ['describe', 'closed'] });
    deleted.world.stillActing = undefined;
    expect((await deleted.reconcile()).calls).toEqual([
      'describe',
      'closed',
      'beforeRelease ended',
      'release',
    ]);
  });

  it('is left alone while the bridge is connected to a different Temporal', async () => {
    const { reconcile } = setup({ run: { workflowId: 'id', namespaceId: 'elsewhere' }, cancel: {} });
    expect((await reconcile()).calls).toEqual(['mismatch']);
    const deleted = setup({ run: { workflowId: 'id', namespaceId: 'elsewhere' }, deleting: true });
    expect((await deleted.reconcile()).calls).toEqual(['mismatch']);
    const withoutNamespace = setup({ run: { workflowId: 'id', clusterId: 'another' } });
    expect((await withoutNamespace.reconcile()).calls).toEqual(['mismatch']);
  });

  it('follows a run after its replicated namespace fails over to another cluster [S5.15]', async () => {
    const failedOver = setup({ run: { workflowId: 'id', clusterId: 'another', namespaceId: 'here' } });
    const { calls } = await failedOver.reconcile();
    expect(calls).toEqual(
      (await setup({ run: { workflowId: 'id', clusterId: 'this', namespaceId: 'here' } }).reconcile()).calls,
    );
    expect(calls).not.toContain('mismatch');
  });

  it('is left alone if its run is missing because a new Temporal uses the old address [S5.15]', async () => {
    const { world, reconcile } = setup(recorded);
    world.where = { clusterId: 'this', namespaceId: 'new' };
    expect((await reconcile()).calls).toEqual(['describe', 'mismatch']);
    const deleted = setup({ ...recorded, deleting: true });
    deleted.world.where = { clusterId: 'this', namespaceId: 'new' };
    expect((await deleted.reconcile()).calls).toEqual(['describe', 'mismatch']);
  });

  it('ends when a user declares its Temporal lost, but only if a different one is connected [S5.61]', async () => {
    const isTemporalLost = true;
    const cancel = { via: 'Annotation' as const };
    const elsewhere = {
      run: { workflowId: 'id', namespaceId: 'elsewhere' },
      cancel,
      isTemporalLost,
    } as const;
    expect((await setup(elsewhere).reconcile()).calls).toEqual(['lost']);
    expect((await setup({ ...elsewhere, deleting: true }).reconcile()).calls).toEqual(['lost']);
    const replaced = setup({ ...recorded, cancel, isTemporalLost });
    replaced.world.where = { clusterId: 'this', namespaceId: 'new' };
    expect((await replaced.reconcile()).calls).toEqual(['signal Annotation', 'describe', 'lost']);
    const here = setup({ ...recorded, cancel, isTemporalLost });
    here.world.run = running;
    expect((await here.reconcile()).calls).toEqual(['signal Annotation', 'describe', 'alive']);
  });

  it('signals a cancellation once, and not if the run already knows of it', async () => {
    const { world, controller, reconcile } = setup({ ...recorded, cancel: { via: 'Annotation' } });
    world.run = running;
    expect((await reconcile()).calls).toEqual(['signal Annotation', 'describe', 'alive']);
    expect((await reconcile()).calls).toEqual([]);
    controller.forget('u');
    world.view.cancelKnown = true;
    expect((await reconcile()).calls).toEqual(['describe', 'alive']);
  });

  it('is terminated once on request, without a cancel signal, and then finalized [S5.59]', async () => {
    const { world, reconcile } = setup(recorded);
    world.run = running;
    await reconcile();
    world.view = { ...world.view, cancel: {}, terminate: { reason: 'why' } };
    expect((await reconcile()).calls).toEqual(['terminate why', 'describe', 'closed']);
    // A user resets the workflow to resume it.
    world.run = running;
    world.now += 60_000;
    expect((await reconcile()).calls).toEqual(['describe', 'alive']);
  });

  it('is also terminated on request during deletion, and then released', async () => {
    const { world, reconcile } = setup({ ...recorded, deleting: true, terminate: { reason: 'why' } });
    world.run = running;
    world.stillActing = 2000;
    expect(await reconcile()).toEqual({ after: 2000, calls: ['terminate why', 'describe', 'closed'] });
    world.stillActing = undefined;
    expect((await reconcile()).calls).toEqual(['describe', 'closed', 'beforeRelease ended', 'release']);
  });

  it('is checked when the cancel signal finds the run closed', async () => {
    const { world, reconcile } = setup(recorded);
    world.run = running;
    await reconcile();
    world.run = { ...running, state: 'Failed' };
    world.view = { ...world.view, cancel: {} };
    expect((await reconcile()).calls).toEqual(['signal undefined', 'describe', 'closed']);
  });

  it('delivers each message once', async () => {
    const { world, controller } = setup({ run: { workflowId: 'id' } });
    world.run = running;
    const delivery = (id: string): Delivery => ({
      id,
      about: {},
      send: (workflowId) => {
        world.calls.push(`deliver ${id} to ${workflowId}`);
        return Promise.resolve('accepted');
      },
    });
    world.view.deliveries = [delivery('one')];
    await controller.reconcile(object);
    world.view.deliveries = [delivery('one'), delivery('two')];
    await controller.reconcile(object);
    expect(world.calls.filter((call) => call.startsWith('deliver'))).toEqual([
      'deliver one to id',
      'deliver two to id',
    ]);
  });

  it('causes no calls once it has ended', async () => {
    const { reconcile } = setup({ ...recorded, ended: true });
    expect(await reconcile()).toEqual({ after: undefined, calls: [] });
  });
});

describe('a deletion', () => {
  it('cancels the run once and waits for it to end', async () => {
    const { world, reconcile } = setup({ ...recorded, deleting: true });
    world.run = running;
    expect(await reconcile()).toEqual({ after: 2000, calls: ['describe', 'signal Delete'] });
    expect((await reconcile()).calls).toEqual(['describe']);
    world.view.ended = true;
    expect((await reconcile()).calls).toEqual(['beforeRelease ended', 'release']);
  });

  it('releases the object two minutes after an accepted cancellation, and no sooner [S5.35]', async () => {
    const { world, reconcile } = setup({ ...recorded, deleting: true });
    world.run = running;
    await reconcile();
    world.now += 119_000;
    expect((await reconcile()).calls).toEqual(['describe']);
    world.now += 1000;
    expect((await reconcile()).calls).toEqual(['describe', 'beforeRelease late', 'release']);
  });

  it('waits for an unreachable Temporal unless a user forces the release [S5.36]', async () => {
    const { world, reconcile } = setup({ ...recorded, deleting: true });
    world.unreachable = true;
    await expect(reconcile()).rejects.toThrow('unreachable');
    expect(world.calls).toContain(
      'blocked TemporalUnreachable waiting for Temporal to cancel run "id": unreachable',
    );
    world.view.forceRelease = true;
    expect((await reconcile()).calls).toEqual(['beforeRelease forced', 'release']);
  });

  it('releases the object immediately if its run never started, is lost or has closed', async () => {
    expect((await setup({ deleting: true }).reconcile()).calls).toEqual([
      'describe',
      'beforeRelease neverStarted',
      'release',
    ]);
    expect((await setup({ ...recorded, deleting: true }).reconcile()).calls).toEqual([
      'describe',
      'beforeRelease lost',
      'release',
    ]);
    const closed = setup({ ...recorded, deleting: true });
    closed.world.run = { ...running, state: 'Terminated' };
    expect((await closed.reconcile()).calls).toEqual([
      'describe',
      'closed',
      'beforeRelease ended',
      'release',
    ]);
  });

  it('waits while an ended object is still in use, unless a user forces the release', async () => {
    const needed = { reason: 'InUse', message: 'another needs it' };
    const { world, reconcile } = setup({ ...recorded, ended: true, deleting: true, needed });
    expect(await reconcile()).toEqual({ after: 2000, calls: ['blocked InUse another needs it'] });
    world.view.forceRelease = true;
    expect((await reconcile()).calls).toEqual(['beforeRelease ended', 'release']);
    const free = setup({ ...recorded, ended: true, deleting: true });
    expect((await free.reconcile()).calls).toEqual(['beforeRelease ended', 'release']);
  });

  it('only removes legacy finalizers if the Drover finalizer is absent [S1.11]', async () => {
    const { reconcile } = setup({ deleting: true, held: false });
    expect((await reconcile()).calls).toEqual(['release']);
  });
});
