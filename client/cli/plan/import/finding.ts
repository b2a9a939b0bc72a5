import type { DrObject } from '../manifests/objects.js';

/**
 * What a finding means for the migration:
 *
 * - `blocked`: the object is rejected or Invalid until the user changes it;
 * - `differs`: it is accepted, but behaves differently than in bcs-drplan-controller;
 * - `changed`: the conversion handles it;
 * - `note`: informational.
 */
export type ImportEffect = 'blocked' | 'differs' | 'changed' | 'note';

/** A difference between bcs-drplan-controller and Drover that affects an object. */
export interface ImportFinding {
  effect: ImportEffect;
  /** Stable CamelCase code. */
  code: string;
  path: string;
  message: string;
}

/** One change that the conversion makes. */
export type ImportEdit =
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
export type SetByUser = 'yes' | 'no' | 'unknown';

export interface ImportRuleInput {
  object: DrObject;
  choices: ImportChoices;
  written: (path: readonly (string | number)[]) => SetByUser;
  /** All imported objects, for rules that span several objects. */
  all: readonly DrObject[];
}

export interface ImportRuleOutput {
  findings: ImportFinding[];
  edits: ImportEdit[];
}
