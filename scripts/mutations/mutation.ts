/** A promise, how it is broken, and who has to notice. */
export interface Mutation {
  name: string;
  breaks: string;
  /** One for each place that keeps the promise: breaking one must not leave another to keep it. */
  edits: readonly Edit[];
  guards: readonly Guard[];
}

export interface Edit {
  file: string;
  /** Must stand in the file exactly once. */
  from: string;
  to: string;
}

/** Fails when it notices. */
export type Guard =
  | { kind: 'tests'; files: readonly string[] }
  /** Tests without servers that read the build. */
  | { kind: 'built'; files: readonly string[] }
  /** Tests on the real servers; `titled`: only those with this in their title. */
  | { kind: 'servers'; files: readonly string[]; titled?: string }
  /** The fault harness, with these arguments. */
  | { kind: 'faults'; args: readonly string[] };
