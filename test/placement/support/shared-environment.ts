import { reuseEnvironment } from '../../support/kept-environment.js';
import { startPlacementTestEnv, type PlacementTestEnv } from './environment.js';

/** The environment of files that remove their applications, and leave the clusters and policies as they were. */
export const sharedPlacementEnv = (): Promise<PlacementTestEnv> =>
  reuseEnvironment('placement', startPlacementTestEnv, (env) => env.reset());
