import { generatedPlans } from './generated-plans.js';
import { heldRun } from './held-run.js';
import { migration } from './migration.js';
import { operations } from './operations.js';
import { placement } from './placement.js';
import { placementLoss } from './placement-loss.js';
import { plan } from './plan.js';
import type { SystemScenario } from './system.js';
import { taskFlow } from './task-flow.js';
import { terraform } from './terraform.js';
import { terraformRecovery } from './terraform-recovery.js';

/** Systems that share one local environment. */
export interface Environment {
  name: string;
  upFlags: string[];
  systems: SystemScenario[];
}

const environmentOf = (...systems: SystemScenario[]): Environment => ({
  name: systems.map(({ name }) => name).join(', '),
  upFlags: systems.flatMap(({ upFlags }) => upFlags),
  systems,
});

export const MAIN_ENVIRONMENT = environmentOf(
  plan,
  operations,
  terraform,
  terraformRecovery,
  taskFlow,
  placement,
);

/** Separate, because the simulator of `--placement` marks the hubs of `--hubs` as unavailable: they renew no lease. */
export const MIGRATION_ENVIRONMENT = environmentOf(migration);

/** Each scenario stops a cluster or changes an installation in a way that would disturb the others. By name of recording. */
export const SINGLE_ENVIRONMENTS = {
  'generated-plans': environmentOf(generatedPlans),
  'held-run': environmentOf(heldRun),
  'placement-loss': environmentOf(placementLoss),
};
