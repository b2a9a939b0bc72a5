/** Which stages or actions could run at the same time. */
import { computeGraphLayers } from '../../core/graph.js';

/** The fields that determine a stage's position in the dependency graph. */
interface PlacedStage {
  name: string;
  dependsOn?: readonly string[];
}

/**
 * Lists the stages that could run in parallel (S4.4) on one line, such as `a + b; c + d`. Returns undefined if there
 * are none.
 *
 * @param maxConcurrentStages the plan's limit; if given, the line also explains its effect
 */
export function describeWaves(
  stages: readonly PlacedStage[],
  maxConcurrentStages?: number,
): string | undefined {
  const together = computeGraphLayers(stages).filter((layer) => layer.length > 1);
  if (together.length === 0) return undefined;
  const groups = together.map((layer) => layer.map((index) => stages[index]!.name).join(' + ')).join('; ');
  if (maxConcurrentStages === undefined) return groups;
  const rule =
    maxConcurrentStages === 1
      ? 'maxConcurrentStages is 1, so they run one at a time'
      : `at most ${maxConcurrentStages} at once`;
  return `${groups} (${rule})`;
}
