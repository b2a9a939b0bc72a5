/** The view of an object whose kind has no view model (O10.7). It assumes nothing about the object's shape. */
import { isObject } from '../json.js';
import type { Condition, ObjectMeta } from '../schema.js';
import { toFacts } from './model.js';
import type { Tone, ViewModel, ViewTable } from './model.js';
import { conditionProblem, toTables } from './parts.js';

/** Any object of the Kubernetes API. */
export interface ViewedObject {
  apiVersion?: string | undefined;
  kind?: string | undefined;
  metadata: ObjectMeta;
  spec?: unknown;
  status?: unknown;
}

/** The conditions that summarize whether an object can be used. */
const SUMMARY_TYPES = ['Ready', 'Validated'];

const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? value : undefined;

export function buildConditionsView({ spec, status }: ViewedObject): ViewModel {
  const conditions = readConditions(status);
  const summary = conditions.find(({ type }) => SUMMARY_TYPES.includes(type));
  const isBroken = summary?.status === 'False';
  return {
    phase: (isObject(status) ? textOf(status.phase) : undefined) ?? describeSummary(summary),
    tone: isBroken ? 'failure' : summary?.status === 'True' ? 'success' : 'idle',
    reason: textOf(summary?.reason),
    message: textOf(summary?.message),
    steps: [],
    waits: [],
    problems: isBroken ? [conditionProblem(summary, 'failure')] : [],
    operations: [],
    audit: [],
    facts: toFacts({ Description: isObject(spec) ? textOf(spec.description) : undefined }),
    links: [],
    tables: toConditionTables(conditions, ({ type, status: is }) =>
      type !== summary?.type || is === 'Unknown' ? undefined : isBroken ? 'failure' : 'success',
    ),
  };
}

function describeSummary(summary: Condition | undefined): string {
  if (summary === undefined) return 'Created';
  if (summary.status === 'Unknown') return 'Pending';
  return summary.status === 'True' ? summary.type : `Not ${summary.type.toLowerCase()}`;
}

/** Reads the conditions of any status. A field that is not text counts as empty. */
export function readConditions(status: unknown): Condition[] {
  const list: unknown[] = isObject(status) && Array.isArray(status.conditions) ? status.conditions : [];
  return list.filter(isObject).map((one) => ({
    type: textOf(one.type) ?? '',
    status: one.status === 'True' || one.status === 'False' ? one.status : 'Unknown',
    reason: textOf(one.reason) ?? '',
    message: textOf(one.message) ?? '',
    lastTransitionTime: textOf(one.lastTransitionTime) ?? '',
  }));
}

export const toConditionTables = (
  conditions: readonly Condition[],
  toneOf: (condition: Condition) => Tone | undefined = () => undefined,
): ViewTable[] =>
  toTables({
    id: 'conditions',
    title: 'Conditions',
    columns: ['Type', 'Status', 'Reason', 'Message', 'Since'],
    rows: conditions.map((one) => ({
      cells: [one.type, one.status, one.reason, one.message, one.lastTransitionTime],
      tone: toneOf(one),
    })),
  });
