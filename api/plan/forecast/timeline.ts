/** Computes when a run recovers if each action takes a given time. */
import type { StageInput, WorkflowInput } from '../snapshot/run.js';
import type { DRPlanSpec } from '../types.js';
import { positionOf } from '../undo/undo.js';
import { withoutFinally } from '../progress.js';

interface Item {
  name?: string;
  dependsOn?: readonly string[];
  ms: number;
}

/** @returns milliseconds from the start until the stage `recoveredAfter` has ended, or else every stage */
export function computeRecoveryMs(
  stages: readonly StageInput[],
  { maxConcurrentStages = 1, objectives }: Pick<DRPlanSpec, 'maxConcurrentStages' | 'objectives'>,
  msAt: (position: string) => number,
): number {
  const items = stages.map(
    ({ name, dependsOn, workflows, parallel, maxConcurrency = Infinity }, stage): Item => {
      const uses = workflows.map((use, workflow) => ({
        ms: workflowMs(use, (action) => msAt(positionOf({ stage, workflow, action }))),
      }));
      return { name, dependsOn, ms: Math.max(0, ...listEnds(uses, parallel ? maxConcurrency : 1)) };
    },
  );
  const ordinary = withoutFinally(stages).length;
  const ends = listEnds(items.slice(0, ordinary), hasDependencies(items) ? maxConcurrentStages : 1);
  for (const { ms } of items.slice(ordinary)) ends.push(Math.max(0, ...ends) + ms);
  return ends[stages.findIndex(({ name }) => name === objectives?.recoveredAfter)] ?? Math.max(0, ...ends);
}

const hasDependencies = (items: readonly Item[]): boolean =>
  items.some(({ dependsOn = [] }) => dependsOn.length > 0);

function workflowMs({ actions }: WorkflowInput, msOf: (action: number) => number): number {
  const items = actions.map(({ name, dependsOn, follows = [], hook }, index) => ({
    name,
    dependsOn: [...dependsOn, ...follows],
    hook,
    ms: msOf(index),
  }));
  const lanes = hasDependencies(items) ? Infinity : 1;
  return (['pre', undefined, 'post'] as const)
    .map((hook) =>
      Math.max(
        0,
        ...listEnds(
          items.filter((item) => item.hook === hook),
          lanes,
        ),
      ),
    )
    .reduce((sum, ms) => sum + ms);
}

/** Starts each item in list order, as soon as its dependencies have ended and one of the lanes is free. */
function listEnds(items: readonly Item[], lanes: number): number[] {
  const ends = items.map(() => 0);
  const [waiting, unfinished] = [new Map(items.entries()), new Set(items.map(({ name }) => name))];
  const running: { name: string | undefined; end: number }[] = [];
  for (let now = 0; ;) {
    for (const [index, { name, dependsOn = [], ms }] of waiting) {
      if (running.length >= lanes) break;
      if (dependsOn.some((other) => unfinished.has(other))) continue;
      waiting.delete(index);
      ends[index] = now + ms;
      running.push({ name, end: now + ms });
    }
    const next = running.sort((a, b) => a.end - b.end).shift();
    if (next === undefined) return ends;
    unfinished.delete(next.name);
    now = next.end;
  }
}
