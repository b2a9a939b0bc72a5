/** However sealed tasks are tampered with, only tasks that were really issued pass verification. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { canonicalJson } from '../../api/core/json.js';
import { verifyTaskMatchesAction, verifyTaskSeals } from '../../workflows/plan/seals/sealed.js';
import { createRandomKeySealer } from '../../activities/core/testing/random-key-sealer.js';
import { buildSealedTasks, twoRuns } from './seals.js';
import type { ScheduledTask, GeneratedRun } from './seals.js';

const CASES = 2000;
const sealer = createRandomKeySealer();
const foreignSealer = createRandomKeySealer();

/** Returns the parts of a task that seals cover. Timeouts, retries and data passed between actions are not covered. */
function sealedFieldsOf({ task, caller }: ScheduledTask): string {
  const { run, at, direction, name, type, body, forward, outputs, clusterId } = task;
  // Any of these workflows of the run may schedule a task of the stage, because rollback hooks run in the forward
  // direction.
  const own = [run.workflowId, `${run.workflowId}/s${at.stage}`, `${run.workflowId}/r${at.stage}`];
  const step = run.operation === 'Revert' && { forward, outputs };
  return canonicalJson({
    run,
    at,
    direction,
    name,
    type,
    body,
    caller: own.includes(caller) ? 'the run' : caller,
    ...step,
    ...(at.cluster && { clusterId }),
  });
}

/**
 * Lists the references that an undo within a run relies on. An undo with fewer references searches for objects marked
 * with the run.
 */
function tracesOf({ task: { run, at, direction, forward } }: ScheduledTask): string[] {
  if (run.operation === 'Revert' || direction === 'forward') return [];
  const { created = [], jobRef, priorRef } = forward?.outputs ?? {};
  const place = [run.uid, at];
  return [...created, ...(jobRef ? [jobRef] : []), ...(priorRef ? [priorRef] : [])].map((one) =>
    canonicalJson([place, one]),
  );
}

/** Verifies a task as a worker does. A body that is not inlined is read from the snapshots of `runs`. */
async function passesVerification(
  { task, caller }: ScheduledTask,
  runs: readonly GeneratedRun[],
): Promise<boolean> {
  if ((await verifyTaskSeals(task, caller, sealer.verify)).kind !== 'vouched') return false;
  const { stage, workflow, action } = task.at;
  const isThere = stage === 0 && workflow === 0;
  const snapshot = runs.find(({ uid }) => uid === task.run.uid);
  const body = task.body ?? (isThere ? snapshot?.actions[action]?.body : undefined);
  return body !== undefined && verifyTaskMatchesAction(task, body).kind === 'vouched';
}

type Leaf = { holder: Record<string, unknown>; key: string };

/** Returns every property of a value at any depth, including those that hold objects. */
function leavesOf(value: unknown): Leaf[] {
  if (typeof value !== 'object' || value === null) return [];
  const holder = value as Record<string, unknown>;
  return Object.keys(holder).flatMap((key) => [{ holder, key }, ...leavesOf(holder[key])]);
}

const copyOf = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

const change = fc.oneof(
  fc.record({
    kind: fc.constant('set' as const),
    to: fc.constantFrom('rich', 'uid-2', 1, true, null, {}, []),
  }),
  fc.record({ kind: fc.constant('drop' as const) }),
  fc.record({ kind: fc.constant('from' as const), leaf: fc.nat() }),
);

it(
  `of ${CASES} forged tasks, only those equivalent to an issued task pass verification [S6.20]`,
  { timeout: 120_000 },
  async () => {
    const seen = { vouched: 0, refused: 0, given: 0 };
    await fc.assert(
      fc.asyncProperty(
        twoRuns,
        fc.array(fc.tuple(fc.nat(), change), { minLength: 1, maxLength: 3 }),
        fc.nat(),
        fc.nat(),
        async ([one, other], changes, pick, from) => {
          // Tasks sealed with a foreign key are never valid, whatever they contain.
          const foreignTasks = buildSealedTasks(other, foreignSealer);
          const issued = [...buildSealedTasks(one, sealer), ...buildSealedTasks(other, sealer)];
          for (const request of issued) {
            expect(await passesVerification(request, [one, other])).toBe(true);
            seen.given += 1;
          }
          const all = [...issued, ...foreignTasks];
          const forged = copyOf(all[pick % all.length] as ScheduledTask);
          const source = leavesOf(copyOf(all[from % all.length]));
          for (const [leaf, how] of changes) {
            const leaves = leavesOf(forged);
            const place = leaves[leaf % leaves.length];
            if (place === undefined) continue;
            const { holder, key } = place;
            if (how.kind === 'set') holder[key] = how.to;
            else if (how.kind === 'drop') delete holder[key];
            else {
              // Copy the same field from another task.
              const [taken] = source.filter((candidate) => candidate.key === key).slice(how.leaf % 3);
              if (taken !== undefined) holder[key] = taken.holder[taken.key];
            }
          }
          const known = new Set(
            issued.flatMap((request) => [sealedFieldsOf(request), sealedFieldsOf(withoutBody(request))]),
          );
          // An unreadable task throws, which also counts as a rejection.
          const isVerified = await passesVerification(forged, [one, other]).catch(() => false);
          seen[isVerified ? 'vouched' : 'refused'] += 1;
          if (!isVerified) return;
          expect(known).toContain(sealedFieldsOf(forged));
          expect(issued.flatMap(tracesOf)).toEqual(expect.arrayContaining(tracesOf(forged)));
        },
      ),
      { numRuns: CASES, seed: 17 },
    );
    // Every outcome must occur often enough for the test to be meaningful.
    expect(seen.refused).toBeGreaterThan(CASES / 2);
    expect(seen.vouched).toBeGreaterThan(CASES / 50);
  },
);

function withoutBody({ task, caller }: ScheduledTask): ScheduledTask {
  const { body: _, ...rest } = task;
  return { task: rest, caller };
}
