/**
 * Determines which lines of an application's volumes were lost, at which step, and whether the loss was allowed. It
 * ignores roles, flags, conditions and anything else that the clusters report, and only compares the written lines with
 * the stored lines after each step.
 */
import type { SiteName } from './stand.js';

/** The state of the volumes after a step. */
export interface Sight {
  /** The last step before this snapshot. */
  step: string;
  /**
   * Every line ever written on any cluster. Read it before `held`, because a line is stored before it counts as
   * written.
   */
  written: readonly string[];
  /** For each cluster, the lines in all images that the application has ever had. */
  held: Record<SiteName, readonly string[]>;
  /** The lines in the image that the application writes to, or undefined if it is not running. */
  used: readonly string[] | undefined;
  /** The cluster whose copy this step promotes as is, like a failover. Lines that never reached it may be lost. */
  takes?: SiteName;
}

export interface Loss {
  line: string;
  step: string;
  /** `gone`: no copy has the line. `left`: a copy has it, but the application continues without it. */
  how: 'gone' | 'left';
  /** The line never reached the cluster whose copy was promoted as is. */
  isExcused: boolean;
}

/** Returns every permanently lost line. A line that reappears later does not count. */
export function lossesOf(sights: readonly Sight[]): Loss[] {
  const looks = sights.map(({ step, written, held, used, takes }) => ({
    step,
    takes,
    written: new Set(written),
    held: { east: new Set(held.east), west: new Set(held.west) },
    used: used && new Set(used),
  }));
  return [...(looks.at(-1)?.written ?? [])].flatMap((line): Loss[] => {
    const fate = looks.map(({ written, held, used }) => {
      if (!written.has(line)) return 'unwritten';
      if (!held.east.has(line) && !held.west.has(line)) return 'gone';
      return used?.has(line) === false ? 'left' : 'safe';
    });
    const at = fate.findLastIndex((one) => one === 'safe' || one === 'unwritten') + 1;
    const how = fate[at];
    const look = looks[at];
    if (look === undefined || (how !== 'gone' && how !== 'left')) return [];
    const taken = looks.findLastIndex(({ takes }, index) => takes !== undefined && index <= at);
    const target = looks[taken]?.takes;
    const came = target !== undefined && looks.slice(0, taken + 1).some(({ held }) => held[target].has(line));
    return [{ line, step: look.step, how, isExcused: target !== undefined && !came }];
  });
}
