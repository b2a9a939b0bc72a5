/** Stores the requester on the object, because authorization depends on groups, which are known only at admission. */
import { isObject, parseJson } from '../../../api/core/json.js';
import type { Subject } from './access.js';

/** Maximum length of the record. An object's annotations share 256 KiB, and the caches hold all of them. */
const MAX_CHARACTERS = 16 * 1024;

/**
 * Serializes the requester. If the result is too long, `extra` is dropped first and then the last groups. That can only
 * remove permissions, never grant any.
 */
export function writeRequester(subject: Subject): string {
  const whole = JSON.stringify(subject);
  if (whole.length <= MAX_CHARACTERS) return whole;
  const { extra: _, groups = [], ...rest } = subject;
  let kept = groups;
  while (kept.length > 0 && JSON.stringify({ ...rest, groups: kept }).length > MAX_CHARACTERS) {
    kept = kept.slice(0, Math.floor(kept.length * 0.9));
  }
  return JSON.stringify({ ...rest, groups: kept });
}

/** Returns undefined if the record is missing or invalid. */
export function readRequester(text: string | undefined): Subject | undefined {
  if (text === undefined) return undefined;
  const value = parseJson(text);
  if (!isObject(value) || typeof value.user !== 'string') return undefined;
  const { user, uid, groups, extra } = value;
  return {
    user,
    ...(typeof uid === 'string' && { uid }),
    ...(isStringArray(groups) && { groups }),
    ...(isObject(extra) &&
      Object.values(extra).every(isStringArray) && { extra: extra as Record<string, string[]> }),
  };
}

const isStringArray = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((text) => typeof text === 'string');
