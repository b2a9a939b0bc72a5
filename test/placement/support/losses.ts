/**
 * Determines which lines of an application's volumes were lost, at which step, and whether the loss was allowed. It
 * ignores roles, flags, conditions and anything else that the clusters report, and only compares the written lines with
 * the stored lines after each step.
 */
import type { SimClusterName } from './environment.js';

/** The state of the volumes after a step. */
export interface StepSnapshot {
  /** The last step before this snapshot. */
  step: string;
  /**
   * Every line ever written on any cluster. Read it before `held`, because a line is stored before it counts as
   * written.
   */
  written: readonly string[];
  /** For each cluster, the lines in all images that the application has ever had. */
  held: Record<SimClusterName, readonly string[]>;
  /** The lines in the image that the application writes to, or undefined if it is not running. */
  used: readonly string[] | undefined;
  /** The cluster whose copy this step promotes as is, like a failover. Lines that never reached it may be lost. */
  takes?: SimClusterName;
}

export interface LostLine {
  line: string;
  step: string;
  /** `gone`: no copy has the line. `left`: a copy has it, but the application continues without it. */
  how: 'gone' | 'left';
  /** The line never reached the cluster whose copy was promoted as is. */
  isExcused: boolean;
}

/** Returns every permanently lost line. A line that reappears later does not count. */
export function findLosses(snapshots: readonly StepSnapshot[]): LostLine[] {
  const indexed = snapshots.map(({ step, written, held, used, takes }) => ({
    step,
    takes,
    written: new Set(written),
    held: { east: new Set(held.east), west: new Set(held.west) },
    used: used && new Set(used),
  }));
  return [...(indexed.at(-1)?.written ?? [])].flatMap((line): LostLine[] => {
    const states = indexed.map(({ written, held, used }) => {
      if (!written.has(line)) return 'unwritten';
      if (!held.east.has(line) && !held.west.has(line)) return 'gone';
      return used?.has(line) === false ? 'left' : 'safe';
    });
    const at = states.findLastIndex((one) => one === 'safe' || one === 'unwritten') + 1;
    const how = states[at];
    const snapshot = indexed[at];
    if (snapshot === undefined || (how !== 'gone' && how !== 'left')) return [];
    const failoverIndex = indexed.findLastIndex(({ takes }, index) => takes !== undefined && index <= at);
    const target = indexed[failoverIndex]?.takes;
    const hasReached =
      target !== undefined && indexed.slice(0, failoverIndex + 1).some(({ held }) => held[target].has(line));
    return [{ line, step: snapshot.step, how, isExcused: target !== undefined && !hasReached }];
  });
}
