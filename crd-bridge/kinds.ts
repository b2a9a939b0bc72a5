import type { Controller } from './core/controller.js';
import type { Services } from './core/services.js';
import { createPlacementControllers } from './placement/controllers.js';
import { createMigrationControllers } from './migration/controllers.js';
import { createPlanControllers } from './plan/controllers.js';
import { createTerraformSystem } from './terraform/controllers.js';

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
