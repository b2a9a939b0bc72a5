/** Building blocks that the view models of all systems share (O10.7). */
import type { KindName } from '../kind-descriptor.js';
import type { Condition } from '../schema.js';
import { describeCondition } from './condition-words.js';
import type {
  AuditEntry,
  ViewInput,
  ViewInputs,
  ViewOperation,
  ViewPermission,
  ViewProblem,
  ViewStep,
  ViewTable,
  ViewUrl,
  ViewWait,
} from './model.js';
import { MAX_WAITS, type WaitRecord } from '../wait.js';

/** Who looks at an object. */
export interface ViewerOptions {
  /** The user's Kubernetes name. The requester of a run needs no verb to cancel it. */
  user?: string | undefined;
  /**
   * Whether admission guards the object's annotations, so that the users that they name are verified. Only the bridge can
   * know that (default false).
   */
  trustsStamps?: boolean | undefined;
}

/** A permission that any one of the verbs grants. */
export const toPermission = (
  { group, plural }: Pick<KindName, 'group' | 'plural'>,
  name: string | undefined,
  ...verbs: string[]
): ViewPermission => ({ group, resource: plural, ...(name !== undefined && { name }), verbs });

export const optionalText = (name: string): ViewInput => ({ name, type: 'text', isRequired: false });
export const requiredText = (name: string): ViewInput => ({ name, type: 'text', isRequired: true });

/** Options that are off unless the user selects them, by name and description. */
export const optionalFlags = (descriptions: Record<string, string>): ViewInput => ({
  name: 'options',
  type: 'acknowledgements',
  isRequired: false,
  isAdvanced: true,
  choices: Object.entries(descriptions).map(([value, description]) => ({ value, description })),
});

export const hasFlag = (inputs: ViewInputs, flag: string): boolean =>
  readListInput(inputs, 'options').includes(flag);

/** Splits the text of an input at its commas. */
export const readNamesInput = (inputs: ViewInputs, name: string): string[] =>
  (readTextInput(inputs, name) ?? '').split(',').flatMap((one) => one.trim() || []);

/** Returns the trimmed text of an input, or undefined if it is empty. */
export function readTextInput(inputs: ViewInputs, name: string): string | undefined {
  const value = inputs[name];
  return typeof value === 'string' && value.trim() !== '' ? value.trim() : undefined;
}

export function readListInput(inputs: ViewInputs, name: string): string[] {
  const value = inputs[name];
  return Array.isArray(value) ? value : [];
}

export function readPairsInput(inputs: ViewInputs, name: string): [string, string][] {
  const value = inputs[name];
  return typeof value === 'object' && !Array.isArray(value) ? Object.entries(value) : [];
}

type Writes = Pick<ViewOperation, 'write' | 'addInputs'>;

/** Derives `write` and `addInputs` from one function, so that they cannot disagree. */
export const toWrites = (build: NonNullable<ViewOperation['addInputs']>): Writes => ({
  write: build({}),
  addInputs: build,
});

/** Sets one annotation to a fixed value, or to one that depends on the inputs. */
export const toAnnotationWrites = (name: string, value: string | ((inputs: ViewInputs) => string)): Writes =>
  typeof value === 'string'
    ? { write: { kind: 'annotations', annotations: { [name]: value } } }
    : toWrites((inputs) => ({ kind: 'annotations', annotations: { [name]: value(inputs) } }));

/** Leaves out a table that has neither rows nor a note. */
export const toTables = (table: ViewTable): ViewTable[] =>
  table.rows.length === 0 && table.note === undefined ? [] : [table];

export const toUrls = (label: string, url: string | undefined): ViewUrl[] =>
  url === undefined ? [] : [{ label, url }];

export const findViewedCondition = <C extends Pick<Condition, 'type'>>(
  status: { conditions?: readonly C[] | undefined } | undefined,
  type: string,
): C | undefined => status?.conditions?.find((condition) => condition.type === type);

export const conditionProblem = (
  { type, status, reason, message, lastTransitionTime }: Condition,
  tone: ViewProblem['tone'] = 'warning',
): ViewProblem => ({
  subject: describeCondition({ type, status }),
  tone,
  reason,
  message,
  since: lastTransitionTime,
});

export const failuresFirst = (problems: readonly ViewProblem[]): ViewProblem[] => [
  ...problems.filter(({ tone }) => tone === 'failure'),
  ...problems.filter(({ tone }) => tone === 'warning'),
];

/** Entries without a time come last. */
export function oldestFirst(entries: readonly AuditEntry[]): AuditEntry[] {
  const timeOf = ({ time }: AuditEntry): number => Date.parse(time ?? '') || Number.MAX_SAFE_INTEGER;
  return entries.toSorted((a, b) => timeOf(a) - timeOf(b));
}

/** A step before its place in a sequence is known. */
export type SequenceStep = Omit<ViewStep, 'dependsOn' | 'retries'> & { retries?: number | undefined };

/** Makes each step depend on the one before it. */
export const chainSteps = (steps: readonly SequenceStep[]): ViewStep[] =>
  steps.map((step, index) => ({
    ...step,
    retries: step.retries ?? 0,
    dependsOn: steps.slice(Math.max(0, index - 1), index).map(({ id }) => id),
  }));

/** The form in which the bridge stores waits that follow from other fields of a status. */
export const toWaitRecords = (waits: readonly ViewWait[]): WaitRecord[] =>
  waits.slice(0, MAX_WAITS).map(({ kind, message: _, subjects, ...wait }) => ({
    reason: kind,
    ...wait,
    subjects: subjects?.slice(0, MAX_WAITS),
  }));

/** A table of plain cells. Without columns, each row is a line of text. */
export const toPlainTables = (
  title: string,
  columns: string[],
  rows: readonly (readonly (string | undefined)[])[],
  note?: string,
): ViewTable[] =>
  toTables({
    id: title.toLowerCase(),
    title,
    columns,
    rows: rows.map((row) => ({ cells: row.map((cell = '') => cell) })),
    note,
  });

export const joinParts = (separator: string, ...parts: (string | false | undefined)[]): string =>
  parts.filter(Boolean).join(separator);
