/** Takes a snapshot of all copies of an application's volumes after each step, for {@link findLosses}. */
import type { ManualApplication } from './manual-application.js';
import { findLosses, type LostLine, type StepSnapshot } from './losses.js';
import type { SimClusterName, PlacementTestEnv } from './environment.js';

export interface VolumeWatcher {
  /**
   * Takes a snapshot, and labels it with the step that just finished.
   *
   * @param about.runsIn the cluster on which the application should run and its volume is bound
   */
  snapshot(step: string, about?: { runsIn?: SimClusterName; takes?: SimClusterName }): Promise<void>;
  losses(): LostLine[];
  /** Returns the distinct losses as `step: how`. */
  summarizeLosses(): string[];
}

export function watchVolumes({ east, west }: PlacementTestEnv, manual: ManualApplication): VolumeWatcher {
  const snapshots: StepSnapshot[] = [];
  const sites = { east, west };
  const prefix = `${manual.name}.`;
  return {
    async snapshot(step, { runsIn, takes } = {}) {
      const read = async (what: 'written' | 'lines', site: SimClusterName): Promise<string[]> => {
        const images = await sites[site].images();
        const own = images.filter((image) => image.startsWith(prefix));
        return (await Promise.all(own.map((image) => sites[site][what](image)))).flat();
      };
      const written = [await read('written', 'east'), await read('written', 'west')].flat();
      const held = { east: await read('lines', 'east'), west: await read('lines', 'west') };
      const used = runsIn && (await sites[runsIn].lines(await manual.image(sites[runsIn])));
      snapshots.push({ step, written, held, used, ...(takes !== undefined && { takes }) });
    },
    losses: () => findLosses(snapshots),
    summarizeLosses: () => [
      ...new Set(
        findLosses(snapshots).map(
          ({ step, how, isExcused }) => `${step}: ${how}${isExcused ? ', excused' : ''}`,
        ),
      ),
    ],
  };
}
