import { COMPATIBILITY_MUTATIONS } from './compatibility.js';
import { EFFECT_MUTATIONS } from './effects.js';
import { MIGRATION_MUTATIONS } from './migration.js';
import { PLACEMENT_MUTATIONS } from './placement.js';
import { PLAN_MUTATIONS } from './plan.js';
import { SECRET_MUTATIONS } from './secrets.js';
import { TASK_FLOW_MUTATIONS } from './task-flow.js';
import { TERRAFORM_MUTATIONS } from './terraform.js';
import type { Mutation } from './mutation.js';
import { CONSOLE_MUTATIONS } from './console.js';

export const MUTATIONS: readonly Mutation[] = [
  ...PLAN_MUTATIONS,
  ...EFFECT_MUTATIONS,
  ...SECRET_MUTATIONS,
  ...TERRAFORM_MUTATIONS,
  ...TASK_FLOW_MUTATIONS,
  ...PLACEMENT_MUTATIONS,
  ...MIGRATION_MUTATIONS,
  ...COMPATIBILITY_MUTATIONS,
  ...CONSOLE_MUTATIONS,
];
