/** The conformance suite that every store backend must pass. */
import { afterEach, beforeEach, describe } from 'vitest';
import { describeContents } from './contents.suite.js';
import { describeNamesakes } from './namesakes.suite.js';
import { describeOperations } from './operations.suite.js';
import { describeRuns } from './runs.suite.js';
import { describeSlots } from './slots.suite.js';
import { describeTasks } from './tasks.suite.js';
import { describeVersions } from './versions.suite.js';
import { StoreRig, type Place } from './store-rig.js';

/** Registers the suite. Each test gets a new store location. */
export function describeStore(title: string, makePlace: () => Promise<Place>): void {
  describe(title, () => {
    const rig = new StoreRig();
    beforeEach(async () => rig.reset(await makePlace()));
    afterEach(() => rig.store.close());
    describeContents(rig);
    describeRuns(rig);
    describeOperations(rig);
    describeTasks(rig);
    describeVersions(rig);
    describeSlots(rig);
    describeNamesakes(rig);
  });
}
