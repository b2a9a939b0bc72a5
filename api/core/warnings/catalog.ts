/** Every warning, and what happens if it is ignored. It is in `core` because all systems share the channels. */
import { COMMON_WARNINGS } from './common.js';
import { MIGRATION_WARNINGS } from './migration.js';
import { PLACEMENT_WARNINGS } from './placement.js';
import { PLAN_WARNINGS } from './plan.js';
import { TASK_FLOW_WARNINGS } from './task-flow.js';
import { TERRAFORM_WARNINGS } from './terraform.js';

export const WARNINGS_BY_SYSTEM = {
  'All systems': COMMON_WARNINGS,
  'DR plans': PLAN_WARNINGS,
  Terraform: TERRAFORM_WARNINGS,
  Placement: PLACEMENT_WARNINGS,
  'Hub migration': MIGRATION_WARNINGS,
  'Task flows': TASK_FLOW_WARNINGS,
};

type Catalog = typeof WARNINGS_BY_SYSTEM;

export type WarningCode = { [System in keyof Catalog]: keyof Catalog[System] }[keyof Catalog];
