/** A change that breaks a guarantee, and the tests that must detect it. */
export interface Mutation {
  name: string;
  breaks: string;
  /** One edit for each place that enforces the guarantee, so that no remaining check masks the mutation. */
  edits: readonly MutationEdit[];
  guards: readonly MutationGuard[];
}

export interface MutationEdit {
  file: string;
  /** Must occur in the file exactly once. */
  from: string;
  to: string;
}

/** A test that fails if it detects the mutation. `titled` selects the tests whose title contains it. */
export type MutationGuard =
  | { kind: 'tests'; files: readonly string[]; titled?: string }
  /** Tests that need the build but no servers. */
  | { kind: 'built'; files: readonly string[] }
  /** Tests against the real servers. */
  | { kind: 'servers'; files: readonly string[]; titled?: string }
  /** The fault harness, with these arguments. */
  | { kind: 'faults'; args: readonly string[] };
