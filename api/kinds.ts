/** The kinds of all systems. The CRDs and the API reference are generated from this list. */
import type { KindDescriptor } from './core/kind-descriptor.js';
import { PLACEMENT_KINDS } from './placement/kinds.js';
import { MIGRATION_KINDS } from './migration/kinds.js';
import { APPLICATION_KIND } from './plan/application/kind.js';
import { DR_KINDS } from './plan/kinds.js';
import { REPORT_KIND } from './plan/report/kind.js';
import { TRIGGER_KIND } from './plan/triggers/kind.js';
import { TERRAFORM_KINDS } from './terraform/kinds.js';

/** Listed in the order of the API reference. */
export const ALL_KINDS: readonly KindDescriptor[] = [
  // One line per system.
  ...DR_KINDS,
  REPORT_KIND,
  TRIGGER_KIND,
  APPLICATION_KIND,
  ...TERRAFORM_KINDS,
  ...PLACEMENT_KINDS,
  ...MIGRATION_KINDS,
];

/** The kinds in Drover's own API groups, which every installation has. */
export const KINDS = ALL_KINDS.filter(({ foreign }) => foreign === undefined);

/** The systems that take over another project's CRDs. */
export const FOREIGN_SYSTEMS = [...new Set(ALL_KINDS.flatMap(({ foreign }) => foreign?.system ?? []))];

/** The kinds of one of {@link FOREIGN_SYSTEMS}. */
export const kindsOfSystem = (system: string): KindDescriptor[] =>
  ALL_KINDS.filter(({ foreign }) => foreign?.system === system);
