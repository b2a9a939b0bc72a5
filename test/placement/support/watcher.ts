/** Looks at all copies of an application's volumes after each step, for {@link lossesOf}. */
import type { Manual } from './by-hand.js';
import { lossesOf, type Loss, type Sight } from './losses.js';
import type { SiteName, Stand } from './stand.js';

/** Looks on while something is done. */
export interface Watcher {
  /**
   * Looks, and remembers it under the name of the step that was just done.
   *
   * @param about.runsIn where the application is to run; its volume is bound there
   */
  note(step: string, about?: { runsIn?: SiteName; takes?: SiteName }): Promise<void>;
  losses(): Loss[];
  /** What was lost in short: `step: how`, each once. */
  told(): string[];
}

/** Watches the volumes of an application. */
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
