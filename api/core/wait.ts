/** What an object waits for and what a user can do about it, in every system (O10.7). Workflows import this file. */
import { isObject } from './json.js';

/** Programs decide on these fields. `message` and `cause` are for people, and may be reworded in any release. */
export interface WaitRecord {
  reason: string;
  /** Absent if the whole object waits. */
  step?: string | undefined;
  since?: string | undefined;
  until?: string | undefined;
  /** The names of what is awaited, such as actions, tasks or clusters. */
  subjects?: string[] | undefined;
  /** The requests that end the wait. */
  requests?: string[] | undefined;
  message?: string | undefined;
  cause?: string | undefined;
}

/** Bounds both the waits in a status and the subjects of one. */
export const MAX_WAITS = 20;

/** For a value that no schema has checked, such as one from an annotation. */
export function isWaitRecord(value: unknown): value is WaitRecord {
  if (!isObject(value)) return false;
  const { reason, step, since, until, message, cause, subjects = [], requests = [] } = value;
  const isText = (text: unknown): boolean => typeof text === 'string';
  return (
    isText(reason) &&
    [step, since, until, message, cause].every((text = '') => isText(text)) &&
    [subjects, requests].every((list) => Array.isArray(list) && list.every(isText))
  );
}
