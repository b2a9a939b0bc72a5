/**
 * What a user is shown of an object, independent of the medium (O10.7). Each system derives it with a pure function.
 * All text is untrusted: a renderer must escape it. Times are RFC 3339.
 */

export type Tone = 'idle' | 'running' | 'waiting' | 'success' | 'warning' | 'failure';

export interface ViewModel {
  phase: string;
  tone: Tone;
  reason?: string | undefined;
  message?: string | undefined;
  /** In tree order: a parent comes before its children. */
  steps: ViewStep[];
  waits: ViewWait[];
  /** What is wrong, most specific first. */
  problems: ViewProblem[];
  operations: ViewOperation[];
  /** Oldest first. */
  audit: AuditEntry[];
  clock?: ViewClock | undefined;
  facts: ViewFact[];
  links: ViewLink[];
}

export interface ViewStep {
  id: string;
  parent?: string | undefined;
  /** The system's word for this kind of step, such as `stage` or `action`. */
  level: string;
  name: string;
  type?: string | undefined;
  phase: string;
  tone: Tone;
  start?: string | undefined;
  end?: string | undefined;
  retries: number;
  /** IDs of the steps that must finish first. */
  dependsOn: string[];
  reason?: string | undefined;
  message?: string | undefined;
  /** Whether the step changed anything: Done, None, Unknown or Undone. */
  effect?: string | undefined;
}

/** Something that a person must decide. */
export interface ViewWait {
  kind: string;
  /** The ID of the step that waits. Absent if the whole object does. */
  step?: string | undefined;
  message: string;
  since?: string | undefined;
  until?: string | undefined;
}

export interface ViewProblem {
  /** What has the problem, such as `Action "promote"`. */
  subject: string;
  step?: string | undefined;
  tone: 'warning' | 'failure';
  /** Absent if the message is all that is known. */
  reason?: string | undefined;
  message: string;
  since?: string | undefined;
}

/** Something that a user can do now. */
export interface ViewOperation {
  id: string;
  label: string;
  /** The ID of the step that it applies to. */
  step?: string | undefined;
  /** Any one of these RBAC verbs permits it. */
  verbs: string[];
  inputs: { name: string; isRequired: boolean }[];
  isDangerous: boolean;
  /** What to write, before the inputs are added. */
  write: { kind: 'annotation'; name: string; value: string } | { kind: 'object'; object: object };
}

/** One thing that a user did. */
export interface AuditEntry {
  time?: string | undefined;
  verb: string;
  user?: string | undefined;
  /** Whether the API server authenticated the user. */
  verified: boolean;
  step?: string | undefined;
  /** The reason or comment that the user gave. */
  comment?: string | undefined;
  params?: Record<string, unknown> | undefined;
  result: 'Applied' | 'Refused';
  refusal?: string | undefined;
  message?: string | undefined;
}

/** Time against a target. Durations are in Go's format. */
export interface ViewClock {
  target: string;
  state: string;
  start?: string | undefined;
  deadline?: string | undefined;
  /** Absent until the clock has stopped. */
  measured?: string | undefined;
}

export interface ViewFact {
  label: string;
  value: string;
}

/** An object in the same namespace. */
export interface ViewLink {
  label: string;
  kind: string;
  name: string;
}

/** Builds facts from labels and values, and leaves out those without a value. */
export const toFacts = (values: Record<string, string | undefined>): ViewFact[] =>
  Object.entries(values).flatMap(([label, value]) =>
    value === undefined || value === '' ? [] : [{ label, value }],
  );

/** Builds a link if the name is known. */
export const toLinks = (label: string, kind: string, name: string | undefined): ViewLink[] =>
  name === undefined ? [] : [{ label, kind, name }];
