import { EXCUSED_FLOOR_SHARE } from '../targets.js';
import type { BenchTarget } from '../targets.js';
import type { BenchResults, ScenarioResult } from './results.js';

/** Whether a figure meets its target. */
export interface TargetVerdict {
  kind: 'met' | 'missed' | 'excused';
  text: string;
}

/** Compares a figure with its target. Returns undefined if no target applies to the figure at this size. */
export function evaluateTarget(
  targets: readonly BenchTarget[],
  results: Pick<BenchResults, 'scenarios' | 'peer'>,
  scenario: ScenarioResult,
  figure: { name: string; median: number },
): TargetVerdict | undefined {
  if (results.peer !== 'drover') return undefined;
  const target = targets.find((item) => item.scenario === scenario.scenario && item.figure === figure.name);
  if (target === undefined) return undefined;
  const tooSmall = Object.entries(target.sizes ?? {}).some(
    ([name, size]) => (scenario.sizes[name] ?? 0) < size,
  );
  if (tooSmall) return undefined;
  const { must, stretch } = target;
  const atMost = 'atMost' in must;
  const bound = atMost ? must.atMost : must.atLeast;
  const reaches = (limit: number): boolean => (atMost ? figure.median <= limit : figure.median >= limit);
  const wanted = `${atMost ? '<=' : '>='} ${bound}${stretch === undefined ? '' : ` (${stretch})`}`;
  const share = shareOfFloor(target, results, figure.median);
  const floorNote = share === undefined ? '' : `; an empty run is ${Math.round(share * 100)} % of it`;
  if (reaches(bound)) {
    const both = stretch !== undefined && reaches(stretch) ? 'met, stretch too' : 'met';
    return { kind: 'met', text: `${wanted} ${both}${floorNote}` };
  }
  if (share !== undefined && share >= EXCUSED_FLOOR_SHARE)
    return { kind: 'excused', text: `${wanted} missed, excused${floorNote}` };
  return { kind: 'missed', text: `${wanted} missed${floorNote}` };
}

/** Returns the share of a figure, from 0 to 1, that an empty run in the same measurement accounts for. */
function shareOfFloor(
  target: BenchTarget,
  results: Pick<BenchResults, 'scenarios'>,
  value: number,
): number | undefined {
  const floor = results.scenarios
    .find(({ scenario }) => scenario === 'floor')
    ?.figures.find(({ name }) => name === target.floor)?.median;
  if (floor === undefined || value <= 0) return undefined;
  return 'atMost' in target.must ? floor / value : value / floor;
}
