/**
 * Log and trace attributes for a run's activities. They contain names and positions, never the content of an action.
 */
import type { ActionTask } from './tasks.js';
import type { RunIdentity } from '../contract.js';

/** Extracts attributes from an activity's input. The input is untrusted, so values that are not strings are omitted. */
export function activityAttributes(input: unknown): Record<string, string> {
  const { task, update } = fieldsOf(input);
  const inner = fieldsOf(task ?? update ?? input) as Partial<ActionTask>;
  return pickStrings({ ...runAttributes(fieldsOf(inner.run)), ...actionAttributes(inner) });
}

/** Returns the reason if an activity's result reports a failure. */
export function activityFailureReason(result: unknown): string | undefined {
  const { phase, kind, reason } = fieldsOf(result);
  const hasFailed = phase === 'Failed' || kind === 'failed';
  return hasFailed ? (typeof reason === 'string' ? reason : 'Failed') : undefined;
}

const runAttributes = ({ namespace, name, plan, operation }: Fields<RunIdentity>): object =>
  typeof namespace === 'string' && typeof name === 'string'
    ? { execution: `${namespace}/${name}`, plan: fieldsOf(plan).name, operation }
    : {};

function actionAttributes({ at, name, type, direction }: Fields<ActionTask>): object {
  const { stage, workflow, action, cluster } = fieldsOf(at);
  return {
    action: name,
    'action.type': type,
    direction,
    ...(typeof stage === 'number' && { position: [stage, workflow, action].join('/') }),
    cluster,
  };
}

type Fields<T> = Partial<Record<keyof T, unknown>>;

const fieldsOf = (value: unknown): Record<string, unknown> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};

const pickStrings = (attributes: object): Record<string, string> =>
  Object.fromEntries(
    Object.entries(attributes).flatMap(([name, value]: [string, unknown]) =>
      typeof value === 'string' ? [[name, value]] : [],
    ),
  );
