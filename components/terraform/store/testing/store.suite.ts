/** The conformance suite that every store backend must pass. */
import { afterEach, beforeEach, describe } from 'vitest';
import { describeContents } from './contents.suite.js';
import { describeInventory } from './inventory.suite.js';
import { describeNamesakes } from './namesakes.suite.js';
import { describeOperations } from './operations.suite.js';
import { describeRuns } from './runs.suite.js';
import { describeSlots } from './slots.suite.js';
import { describeTasks } from './tasks.suite.js';
import { describeVersions } from './versions.suite.js';
import { StoreTestEnv, type StoreLocation } from './store-test-env.js';

/** Registers the suite. Each test gets a new store location. */
export function describeStore(title: string, createLocation: () => Promise<StoreLocation>): void {
  describe(title, () => {
    const env = new StoreTestEnv();
    beforeEach(async () => env.reset(await createLocation()));
    afterEach(() => env.store.close());
    describeContents(env);
    describeRuns(env);
    describeOperations(env);
    describeTasks(env);
    describeVersions(env);
    describeSlots(env);
    describeNamesakes(env);
    describeInventory(env);
  });
}
