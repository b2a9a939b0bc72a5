import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, FINALIZERS } from '../../../api/core/group.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import type { MetadataFields, StatusWriter } from '../../core/status/writer.js';
import { createFinalizerSweep, holdRevertTarget, releaseFinishedExecution } from './finalizer.js';
import type { CachedExecution, DrDeps } from '../types.js';

/** An ended target, a writer that rereads after a conflict, and a cache that has not seen the revert yet. */
function setup(completionTime?: string) {
  let version = 1;
  let live: CachedExecution = {
    metadata: {
      name: 'target',
      namespace: 'ns',
      uid: 't',
      resourceVersion: '1',
      finalizers: [FINALIZERS.execution],
    },
    spec: { planRef: 'p', operationType: 'Execute' },
    status: { phase: 'Succeeded', ...(completionTime !== undefined && { completionTime }) },
  };
  const write = (
    project: (object: CachedExecution) => MetadataFields | undefined,
    known: CachedExecution,
  ) => {
    const isStale = known.metadata.resourceVersion !== live.metadata.resourceVersion;
    const fields = project(isStale ? live : known);
    if (fields === undefined) return { kind: 'unchanged' as const, object: live };
    version += 1;
    live = { ...live, metadata: { ...live.metadata, ...fields, resourceVersion: String(version) } };
    return { kind: 'written' as const, object: live };
  };
  const writer = {
    metadata: (_: unknown, __: unknown, project: never, options: { known: CachedExecution }) =>
      Promise.resolve(write(project, options.known)),
  } as unknown as StatusWriter;
  const caches = { executions: { list: () => [] }, graph: createRunGraph() } as unknown as DrDeps['caches'];
  return { deps: { writer, caches, log: pino({ level: 'silent' }) }, now: () => live };
}

const revert: CachedExecution = {
  metadata: { name: 'revert', namespace: 'ns', uid: 'r' },
  spec: { planRef: 'p', operationType: 'Revert', revertExecutionRef: 'target' },
};

describe('the target of a revert that starts just as the run of the target ends', () => {
  it.each(['the revert', 'the end'] as const)(
    'keeps its finalizer when %s writes first [S5.39]',
    async (first) => {
      const { deps, now } = setup();
      const seen = now();
      const steps = [() => holdRevertTarget(deps, revert, seen), () => releaseFinishedExecution(deps, seen)];
      for (const step of first === 'the revert' ? steps : steps.reverse()) await step();
      expect(now().metadata.finalizers).toEqual([FINALIZERS.execution]);
      await releaseFinishedExecution(deps, now(), { after: 'another revert' });
      expect(now().metadata.finalizers).toEqual([FINALIZERS.execution]);
      await releaseFinishedExecution(deps, now(), { after: 'r' });
      expect(now().metadata.finalizers).toEqual([]);
      expect(now().metadata.annotations).toEqual({ [ANNOTATIONS.stamp]: 't' });
    },
  );
});

it('keeps the original stamp on a restored copy when its revert ends [S5.60]', async () => {
  const { deps, now } = setup();
  now().metadata.annotations = { [ANNOTATIONS.stamp]: 'original-uid' };
  expect(await holdRevertTarget(deps, revert, now())).toBeUndefined();
  await releaseFinishedExecution(deps, now(), { after: 'r' });
  expect(now().metadata).toMatchObject({
    annotations: { [ANNOTATIONS.stamp]: 'original-uid' },
    finalizers: [],
  });
});

describe('the sweep for leftover finalizers', () => {
  const at = (seconds: number): string => new Date(Date.now() + seconds * 1000).toISOString();
  it.each([
    ['removes', 'an execution that ended long ago', at(-3600)],
    ['keeps', 'an execution that just ended, because the writer of the result removes it', at(0)],
    ['removes', 'an execution whose completion time is in the future because of clock skew', at(300)],
    ['removes', 'an execution without a completion time', undefined],
  ])('%s the finalizer of %s [S5.39]', async (verb, _, completionTime) => {
    const { deps, now } = setup(completionTime);
    const caches = {
      executions: { list: () => [now()] },
      graph: createRunGraph(),
    } as unknown as DrDeps['caches'];
    const ending = new AbortController();
    let passes = 0;
    const sweep = createFinalizerSweep(
      { ...deps, caches },
      {
        intervalMs: 1,
        paceMs: 1,
        mayAct() {
          passes += 1;
          if (passes > 1) ending.abort();
          return passes === 1;
        },
      },
    );
    await sweep.run(ending.signal);
    expect(now().metadata.finalizers).toEqual(verb === 'removes' ? [] : [FINALIZERS.execution]);
  });
});
