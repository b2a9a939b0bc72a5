/** The kinds of all systems: definitions and the reference are made from these. */
import type { KindDescriptor } from './core/kind-descriptor.js';
import { PLACEMENT_KINDS } from './placement/kinds.js';
import { MIGRATION_KINDS } from './migration/kinds.js';
import { DR_KINDS } from './plan/kinds.js';
import { TERRAFORM_KINDS } from './terraform/kinds.js';

/** In the order of the reference. */
export const ALL_KINDS: readonly KindDescriptor[] = [
  // One line a system.
  ...DR_KINDS,
  ...TERRAFORM_KINDS,
  ...PLACEMENT_KINDS,
  ...MIGRATION_KINDS,
];

/** The kinds of Drover's own API groups: every installation has them. */
export const KINDS = ALL_KINDS.filter(({ foreign }) => foreign === undefined);

/** The systems that take over another project's kinds. */
export const FOREIGN_SYSTEMS = [...new Set(ALL_KINDS.flatMap(({ foreign }) => foreign?.system ?? []))];

/** The kinds of one of {@link FOREIGN_SYSTEMS}. */
export const kindsOfSystem = (system: string): KindDescriptor[] =>
  ALL_KINDS.filter(({ foreign }) => foreign?.system === system);
