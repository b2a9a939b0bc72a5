/** The records that admission keeps of manual requests, in the annotation `<group>/requests`. */
import { isObject, parseJson } from './json.js';

export interface RequestRecord {
  id: string;
  verb: string;
  /** The annotation's original value. */
  text: string;
  user: string;
  groups: string[];
  /** When the request was admitted. */
  at: string;
}

export interface SealedRequestRecord extends RequestRecord {
  seal?: unknown;
}

/** The user name recorded for an unverified request. */
export const UNVERIFIED_USER = '(not verified)';

/** Parses the records, oldest first, and skips malformed ones. It does not verify their seals. */
export function parseRequestRecords(text: string | undefined): SealedRequestRecord[] {
  const list = parseJson(text ?? '');
  return (Array.isArray(list) ? (list as unknown[]) : []).filter(isRecord);
}

const isRecord = (value: unknown): value is SealedRequestRecord =>
  isObject(value) &&
  ['id', 'verb', 'text', 'user', 'at'].every((field) => typeof value[field] === 'string') &&
  Array.isArray(value.groups);
