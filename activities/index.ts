import type { PlacementActivities } from '../workflows/placement/contract/activities.js';
import { createKeepRecordsActivities } from './plan/objects/keep-records.js';
import type { WorkerActivities } from '../workflows/plan/contract/tasks.js';
import { createActionActivities } from './plan/actions/activities.js';
import { createNotificationActivities } from './plan/notifications/activities.js';
import { createPreflightActivities } from './plan/preflight/activities.js';
import { createReadBackActivities } from './plan/read-back/activities.js';
import type { ActivityDeps } from './plan/deps.js';
import { createEntityActivities } from './core/entities.js';
import {
  createTerraformActivities,
  createWorkspaceInspector,
  type TerraformActivities,
} from './terraform/activities.js';
import { createMigrationActivities, type MigrationDeps } from './migration/activities.js';
import { createPlacementActivities } from './placement/activities.js';
import type { PlacementDeps } from './placement/deps.js';
import type { TerraformDeps } from './terraform/deps.js';

/**
 * Creates the activities of all systems for the main task queue.
 *
 * @param systems.terraform if absent, the worker does not serve Terraform runs
 */
export const createActivities = (
  deps: ActivityDeps,
  systems: {
    migration?: MigrationDeps;
    placement?: PlacementDeps;
    terraform?: TerraformDeps | undefined;
  } = {},
): WorkerActivities & Partial<PlacementActivities & TerraformActivities> => ({
  ...createEntityActivities(deps.sealer),
  ...createActionActivities(deps),
  ...createPreflightActivities(deps, systems.terraform && createWorkspaceInspector(systems.terraform, deps)),
  ...createReadBackActivities(deps),
  ...createKeepRecordsActivities(deps),
  ...createNotificationActivities(deps),
  ...(systems.migration !== undefined && createMigrationActivities(systems.migration)),
  ...(systems.placement !== undefined && createPlacementActivities(systems.placement)),
  ...(systems.terraform !== undefined && createTerraformActivities(systems.terraform, deps)),
});
