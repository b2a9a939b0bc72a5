import { listAncestors, resolveDependencies, isGraph } from '../../core/graph.js';
import { mistake, type Problem } from '../../core/problem.js';
import type { DRPlanSpec, Stage } from '../types.js';
import { evaluateWhen, whenReferences } from '../when/when.js';
import { warning } from '../../core/schemas/fields.js';

/** Limits the evaluations per plan. Each takes a fraction of a millisecond, but admission must respond quickly. */
const MAX_EVALUATIONS = 300;
const NON_FAILED_PHASES = ['Succeeded', 'Skipped'];

/**
 * Reports `UnreachableStage` for stages whose `when` is false no matter what happens earlier. An example is a stage
 * that waits for one of its dependencies to fail: the dependents of a failed stage are skipped (S4.8).
 *
 * Only conditions on phases, runMode and operation are analyzed, because parameters can differ in every execution.
 */
export function checkReachable(spec: DRPlanSpec): Problem[] {
  const { stages } = spec;
  const order = computeStageOrder(stages);
  let left = MAX_EVALUATIONS;
  return stages.flatMap((stage, index): Problem[] => {
    if (stage.when === undefined || stage.finally === true) return [];
    const { params, outputs, phases, dynamic } = whenReferences(stage.when);
    if (params.size > 0 || outputs.size > 0 || dynamic.size > 0 || /\bmode\b/.test(stage.when)) return [];
    const names = [...phases];
    const positions = names.map((name) => stages.findIndex((other) => other.name === name));
    if (positions.some((position) => position === -1 || position === index)) return [];
    const possible = positions.map((position) => listPossiblePhases(spec, order, index, position));
    const runModes = /\brunMode\b/.test(stage.when) ? ['Planned', 'Emergency', 'Drill'] : ['Planned'];
    for (const runMode of runModes) {
      for (const values of cartesianProduct(possible)) {
        left -= 1;
        if (left < 0) return [];
        const seen = Object.fromEntries(names.map((name, at) => [name, values[at] ?? '']));
        const result = evaluateWhen(stage.when, {
          params: {},
          outputs: {},
          runMode,
          operation: 'Execute',
          phases: seen,
        });
        if ('error' in result || result.value) return [];
      }
    }
    return [unreachableStageProblem(index, names, possible)];
  });
}

function unreachableStageProblem(
  index: number,
  names: readonly string[],
  possible: readonly string[][],
): Problem {
  const path = `spec.stages[${index}].when`;
  const seen = names.map((name, at) => `phases["${name}"] can only be ${possible[at]?.join(' or ') ?? ''}`);
  const why =
    seen.length === 0
      ? ''
      : ` when this stage is due, ${seen.join(', ')}, because a failure skips later stages;`;
  // A constant such as `false` switches a stage off on purpose.
  return (names.length === 0 ? warning : mistake)(
    path,
    'UnreachableStage',
    `is always false:${why} the stage never runs; correct the condition`,
  );
}

/** For each stage, the indexes of the stages that finish before it starts. */
export function computeStageOrder(stages: readonly Stage[]): { graph: boolean; before: Set<number>[] } {
  const graph = isGraph(stages);
  const edges = resolveDependencies(stages);
  const before = stages.map((_, index) => {
    if (!graph) return new Set(Array.from({ length: index }, (_, position) => position));
    return listAncestors(edges, index);
  });
  return { graph, before };
}

/** The phases that another stage can be in when this stage is due to start. */
function listPossiblePhases(
  spec: DRPlanSpec,
  order: { graph: boolean; before: readonly Set<number>[] },
  index: number,
  other: number,
): string[] {
  const policy = spec.stages[other]?.failurePolicy ?? spec.failurePolicy ?? 'Stop';
  // With onFailure Pause, a user can continue the run after a failure.
  const survives = policy === 'Continue' || spec.onFailure === 'Pause';
  if (order.before[index]?.has(other) === true) {
    return order.graph || !survives ? NON_FAILED_PHASES : [...NON_FAILED_PHASES, 'Failed'];
  }
  if (!order.graph || order.before[other]?.has(index) === true) return ['Pending'];
  return ['Pending', 'Running', ...NON_FAILED_PHASES, ...(survives ? ['Failed'] : [])];
}

function* cartesianProduct(lists: readonly string[][]): Generator<string[]> {
  const [first, ...rest] = lists;
  if (first === undefined) {
    yield [];
    return;
  }
  for (const value of first) for (const others of cartesianProduct(rest)) yield [value, ...others];
}
