/**
 * What a user is shown of an object, independent of the medium (O10.7). Each system derives it with a pure function.
 * All text is untrusted: a renderer must escape it. Times are RFC 3339.
 */
import type { WaitRecord } from '../wait.js';

export type Tone = 'idle' | 'running' | 'waiting' | 'success' | 'warning' | 'failure';

export interface ViewModel {
  phase: string;
  /** What a page shows in place of a phase that would mislead. */
  headline?: string | undefined;
  /** One sentence on what is true now, and what to do next. */
  lead?: string | undefined;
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
  /** Pages outside the cluster, such as a commit. A renderer must link only http and https URLs. */
  urls?: ViewUrl[] | undefined;
  /** The IDs of the steps that determined the duration, in time order. */
  criticalPath?: string[] | undefined;
  tables?: ViewTable[] | undefined;
  durations?: ViewDurations | undefined;
  /** What kind of run this is, unless it is an ordinary one: Drill, Preview, Emergency or Revert. */
  badge?: string | undefined;
  repeat?: ViewRepeat | undefined;
}

/** How to start a run again: an operation of another object, and the values to begin with. */
export interface ViewRepeat {
  link: ViewLink;
  operation: string;
  inputs: ViewInputs;
  /** The names of the parameters whose values cannot be copied. */
  omitted: string[];
}

/** What a full description adds to a view. A fact or table takes the place of one with the same label or ID. */
export type ViewDetails = Partial<Pick<ViewModel, 'facts' | 'tables' | 'steps'>>;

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
  /** Only in a full description, like the following fields. */
  detail?: string | undefined;
  facts?: ViewFact[] | undefined;
  links?: ViewLink[] | undefined;
  /** Text whose lines matter, such as a manifest or the body of a response. */
  listings?: ViewFact[] | undefined;
}

/** Something that a person must decide. `kind` is the reason of its record. */
export interface ViewWait extends Omit<WaitRecord, 'reason' | 'cause'> {
  kind: string;
  message: string;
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
  /** Text that fixes it and whose lines matter, such as YAML. */
  listing?: string | undefined;
  /** The object that has the details. */
  link?: ViewLink | undefined;
}

/** Something that a user can do now. */
export interface ViewOperation {
  /** With `step`, it is unique in a view. */
  id: string;
  label: string;
  /** One sentence about the consequence, for the confirmation. */
  description?: string | undefined;
  /** The ID of the step that it applies to. */
  step?: string | undefined;
  /** The name of what it acts on, if that is a part of the object. */
  subject?: string | undefined;
  /** What the user needs to see in order to decide. */
  table?: ViewTable | undefined;
  /** The ID of an operation that the confirmation requests at once. Its result is the view's table with that ID. */
  check?: string | undefined;
  /** The user needs all of them. */
  permissions: ViewPermission[];
  inputs: ViewInput[];
  isDangerous: boolean;
  /** What to write if the user enters nothing. It changes if the operation would have another effect. */
  write: ViewWrite;
  /** Returns what to write for the user's inputs. Absent if the inputs do not change `write`. */
  addInputs?: ((inputs: ViewInputs) => ViewWrite) | undefined;
  /** Returns the write that checks the same inputs without an effect. */
  preview?: ((inputs: ViewInputs) => ViewWrite) | undefined;
  /** Changes whenever the definitions change that `write` would run. */
  version?: string | undefined;
  /** The object that it creates is only a request, whose result appears on the viewed object. */
  isRequest?: boolean | undefined;
}

/** An RBAC permission in the namespace of the object. */
export interface ViewPermission {
  group: string;
  resource: string;
  /** Absent for the verb `create`. */
  name?: string | undefined;
  /** Any one of them is enough. */
  verbs: string[];
}

export type ViewInput = {
  name: string;
  isRequired: boolean;
  /** Few users need it, so a form may fold it away. */
  isAdvanced?: boolean | undefined;
} & (
  | { type: 'text' }
  /** Pairs of a name and a value. `names` suggests further ones, and without it only `fields` are allowed. */
  | { type: 'params'; names?: string[] | undefined; fields?: ViewField[] | undefined }
  /** The ID of an action in this phase. One operation then serves any number of steps. */
  | { type: 'step'; phase: string }
  | { type: 'choice'; choices: ViewChoice[] }
  /** If the input is required, the user must accept every choice, or with `isPerChoice` at least one. */
  | { type: 'acknowledgements'; choices: ViewChoice[]; isPerChoice?: boolean | undefined }
  /** The user must type `expected`. */
  | { type: 'confirmation'; expected: string }
);

/** A known name of a `params` input. */
export interface ViewField {
  name: string;
  type: 'string' | 'number' | 'boolean';
  /** The value must not be empty. A default or a source satisfies that. */
  isRequired: boolean;
  description?: string | undefined;
  /** The value that applies unless the user enters another. */
  default?: string | undefined;
  /** Where the value comes from otherwise, if it cannot be shown as one default. */
  source?: string | undefined;
  /** The only values that are allowed. */
  choices?: string[] | undefined;
  isSecret?: boolean | undefined;
}

export interface ViewChoice {
  value: string;
  description: string;
}

/** By input name. `params` is a record, `acknowledgements` is a list, and the others are text. Empty ones are absent. */
export type ViewInputs = Readonly<Record<string, string | string[] | Record<string, string> | undefined>>;

export type ViewWrite =
  /** Sets annotations on the object itself, in one patch. */
  | { kind: 'annotations'; annotations: Record<string, string> }
  /** Creates an object in the same namespace. The writer appends a random suffix to `namePrefix`. */
  | {
      kind: 'object';
      namePrefix: string;
      object: {
        apiVersion: string;
        kind: string;
        metadata?: { annotations: Record<string, string> };
        spec: object;
      };
    };

/** One thing that a user did. */
export interface AuditEntry {
  time?: string | undefined;
  verb: string;
  user?: string | undefined;
  /** Whether the API server authenticated the user. */
  verified: boolean;
  step?: string | undefined;
  /** Set if the request was made to an execution below `step`. */
  nested?: { execution: string; step?: string | undefined; name?: string | undefined } | undefined;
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

export interface ViewUrl {
  label: string;
  url: string;
}

/** Rows that belong to one kind, such as the checks of a plan or the changes of a Terraform run. */
export interface ViewTable {
  /** A lowercase word, which is unique in a view and part of the table's URL. */
  id: string;
  title: string;
  columns: string[];
  /** `tone`, `link` and `url` apply to the first cell. */
  rows: { cells: string[]; tone?: Tone | undefined; link?: ViewLink | undefined; url?: string | undefined }[];
  /** For example, how many rows are left out. */
  note?: string | undefined;
}

/** The recovery times of earlier runs against a target. Durations are in Go's format. */
export interface ViewDurations {
  target?: string | undefined;
  /** Newest first. `measured` is absent if the run did not recover. */
  runs: { link: ViewLink; time?: string | undefined; measured?: string | undefined; tone: Tone }[];
}

/** Builds facts from labels and values, and leaves out those without a value. */
export const toFacts = (values: Record<string, string | undefined>): ViewFact[] =>
  Object.entries(values).flatMap(([label, value]) =>
    value === undefined || value === '' ? [] : [{ label, value }],
  );

/** Builds a link if the name is known. */
export const toLinks = (label: string, kind: string, name: string | undefined): ViewLink[] =>
  name === undefined ? [] : [{ label, kind, name }];
