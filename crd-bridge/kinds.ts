import type { Controller } from './core/controller.js';
import type { Services } from './core/services.js';
import { createPlacementControllers } from './placement/controllers.js';
import { createMigrationControllers } from './migration/controllers.js';
import { createPlanControllers } from './plan/controllers.js';
import type { Site } from './plan/journal/site.js';
import { closeOnStandby } from './plan/journal/standby.js';
import { createTerraformSystem } from './terraform/controllers.js';

/** Creates the controllers of all systems. On a standby, only those of plans have work. */
export function createControllers(services: Services, site?: Site): Controller[] {
  const whileActive = { ...services, gate: closeOnStandby(services.gate, site) };
  const terraform = createTerraformSystem(whileActive);
  return [
    // One line per system. Plan actions can create workspace runs.
    ...createPlanControllers(services, terraform.actionRuns, site),
    ...terraform.controllers,
    ...createPlacementControllers(whileActive),
    ...createMigrationControllers(whileActive),
  ];
}
