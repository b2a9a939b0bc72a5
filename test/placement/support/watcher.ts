/** Takes a snapshot of all copies of an application's volumes after each step, for {@link lossesOf}. */
import type { Manual } from './by-hand.js';
import { lossesOf, type Loss, type Sight } from './losses.js';
import type { SiteName, Stand } from './stand.js';

export interface Watcher {
  /**
   * Takes a snapshot, and labels it with the step that just finished.
   *
   * @param about.runsIn the cluster on which the application should run and its volume is bound
   */
  note(step: string, about?: { runsIn?: SiteName; takes?: SiteName }): Promise<void>;
  losses(): Loss[];
  /** Returns the distinct losses as `step: how`. */
  told(): string[];
}

export function watch({ east, west }: Stand, manual: Manual): Watcher {
  const sights: Sight[] = [];
  const sites = { east, west };
  const prefix = `${manual.name}.`;
  return {
    async note(step, { runsIn, takes } = {}) {
      const read = async (what: 'written' | 'lines', site: SiteName): Promise<string[]> => {
        const images = await sites[site].images();
        const own = images.filter((image) => image.startsWith(prefix));
        return (await Promise.all(own.map((image) => sites[site][what](image)))).flat();
      };
      const written = [await read('written', 'east'), await read('written', 'west')].flat();
      const held = { east: await read('lines', 'east'), west: await read('lines', 'west') };
      const used = runsIn && (await sites[runsIn].lines(await manual.image(sites[runsIn])));
      sights.push({ step, written, held, used, ...(takes !== undefined && { takes }) });
    },
    losses: () => lossesOf(sights),
    told: () => [
      ...new Set(
        lossesOf(sights).map(({ step, how, isExcused }) => `${step}: ${how}${isExcused ? ', excused' : ''}`),
      ),
    ],
  };
}
