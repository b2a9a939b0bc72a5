/** The names of the kinds of all systems. Unlike `kinds.ts`, this file loads no schema. */
import type { KindName } from './core/kind-descriptor.js';
import { MIGRATION_NAME } from './migration/names.js';
import { PLACEMENT_KIND_NAMES } from './placement/kind-names.js';
import { APPLICATION_KIND_NAME } from './plan/application/names.js';
import { DR_KIND_NAMES } from './plan/kind-names.js';
import { REPORT_KIND_NAME } from './plan/report/names.js';
import { TRIGGER_KIND_NAME } from './plan/triggers/names.js';
import { TERRAFORM_KIND_NAMES } from './terraform/kind-names.js';

/** Two groups have a kind `DRPolicy`, so a kind is identified by its group and its name. */
export const ALL_KIND_NAMES: readonly KindName[] = [
  ...Object.values(DR_KIND_NAMES),
  REPORT_KIND_NAME,
  TRIGGER_KIND_NAME,
  APPLICATION_KIND_NAME,
  ...Object.values(TERRAFORM_KIND_NAMES),
  ...Object.values(PLACEMENT_KIND_NAMES),
  MIGRATION_NAME,
];
