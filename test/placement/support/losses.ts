/**
 * Which lines of an application's volumes were lost, at which step, and whether that may be. It knows nothing of roles, flags
 * and conditions: it compares what was written with what is held after each step, and takes no word of the clusters for it.
 */
import type { SiteName } from './stand.js';

/** What was found after a step. */
export interface Sight {
  /** What was done last before this look. */
  step: string;
  /** Every line that was ever written, in any cluster. Read before what is held: a line is held before it counts as written. */
  written: readonly string[];
  /** Of each cluster: the lines of all images that the application ever had. */
  held: Record<SiteName, readonly string[]>;
  /** The lines of the image that the application writes to; undefined while it runs nowhere. */
  used: readonly string[] | undefined;
  /** The cluster whose copy this step takes as it is, as a failover does: what never came there may be lost. */
  takes?: SiteName;
}

/** A line that is lost. */
export interface Loss {
  line: string;
  step: string;
  /** `gone`: no copy has it any more. `left`: one has it, and the application goes on without it. */
  how: 'gone' | 'left';
  /** It had never reached the cluster whose copy was taken as it was. */
  isExcused: boolean;
}

/** Every line that is lost for good. One that comes back was not lost. */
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
