import type { Row } from './core/row.js';
import type { Services } from './core/services.js';
import { placementRows } from './placement/rows.js';
import { migrationRows } from './migration/rows.js';
import { planRows } from './plan/rows.js';
import { terraformSystem } from './terraform/rows.js';

/** Creates the controllers of all systems. */
export function createRows(services: Services): Row[] {
  const terraform = terraformSystem(services);
  return [
    // One line per system. Plan actions can create workspace runs.
    ...planRows(services, terraform.actionRuns),
    ...terraform.rows,
    ...placementRows(services),
    ...migrationRows(services),
  ];
}
