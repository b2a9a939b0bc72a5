import type { Controller } from './core/row.js';
import type { Services } from './core/services.js';
import { createPlacementControllers } from './placement/rows.js';
import { createMigrationControllers } from './migration/rows.js';
import { createPlanControllers } from './plan/rows.js';
import { createTerraformSystem } from './terraform/rows.js';

/** Creates the controllers of all systems. */
export function createControllers(services: Services): Controller[] {
  const terraform = createTerraformSystem(services);
  return [
    // One line per system. Plan actions can create workspace runs.
    ...createPlanControllers(services, terraform.actionRuns),
    ...terraform.controllers,
    ...createPlacementControllers(services),
    ...createMigrationControllers(services),
  ];
}
