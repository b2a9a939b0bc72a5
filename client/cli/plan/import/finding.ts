import type { DrObject } from '../manifests/objects.js';

/**
 * What a finding means for the migration:
 *
 * - `blocked`: the object is rejected or Invalid until the user changes it;
 * - `differs`: it is accepted, but behaves differently than in bcs-drplan-controller;
 * - `changed`: the conversion handles it;
 * - `note`: informational.
 */
export type Effect = 'blocked' | 'differs' | 'changed' | 'note';

/** A difference between bcs-drplan-controller and Drover that affects an object. */
export interface Finding {
  effect: Effect;
  /** Stable CamelCase code. */
  code: string;
  path: string;
  message: string;
}

/** One change that the conversion makes. */
export type Edit =
  | { op: 'set'; path: readonly (string | number)[]; value: unknown }
  | { op: 'remove'; path: readonly (string | number)[] };

/** The user's conversion options. */
export interface ImportChoices {
  /** ServiceAccount for plans that do not specify one. */
  serviceAccount?: string | undefined;
  /** Timeout for Jobs whose timeout is the stored default. */
  jobTimeout?: string | undefined;
  /** Treats values that equal the stored defaults of bcs-drplan-controller as defaulted, even without proof. */
  dropStoredDefaults?: boolean | undefined;
}

/**
 * Whether the user set a value. The CRDs and webhooks of bcs-drplan-controller add defaults that are indistinguishable
 * from user input.
 */
export type Written = 'yes' | 'no' | 'unknown';

export interface RuleInput {
  object: DrObject;
  choices: ImportChoices;
  written: (path: readonly (string | number)[]) => Written;
  /** All imported objects, for rules that span several objects. */
  all: readonly DrObject[];
}

export interface RuleOutput {
  findings: Finding[];
  edits: Edit[];
}
