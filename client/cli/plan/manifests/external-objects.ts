import type { Problem } from '../../../../api/core/problem.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import type { OverrideSourceLookup } from './override-sources.js';

/** Objects that validation can refer to but that are not in the files. */
export interface ExternalObjects {
  workflow(namespace: string, name: string): DRWorkflow | undefined;
  plan(namespace: string, name: string): DRPlan | undefined;
  /**
   * Returns the problems that only a cluster can reveal: fields that violate its schemas, and a missing ServiceAccount.
   * Absent without a cluster.
   */
  fields?: (object: unknown) => readonly Problem[];
  /** Finds the feeds of overrides. If absent, override paths are not validated. */
  overrides?: OverrideSourceLookup;
  /** Whether an object that is not found is known not to exist. False if only files were read. */
  complete: boolean;
}

export const NO_EXTERNAL_OBJECTS: ExternalObjects = {
  workflow: () => undefined,
  plan: () => undefined,
  complete: false,
};
