/** The `claims` annotation, from which a new epoch learns what the running plan must restore (P27.5). */
import { parseJson } from '../core/json.js';

/** A quarter of the size that Kubernetes allows for all annotations of an object. */
const MAX_LENGTH = 65_536;

/** Returns null, which removes the annotation, for a list that is too long: a part of it would pass for the whole. */
export function formatAwaitedClaims(claims: readonly string[] | undefined): string | null {
  const text = JSON.stringify(claims ?? []);
  return claims === undefined || text.length > MAX_LENGTH ? null : text;
}

export function parseAwaitedClaims(text = ''): string[] | undefined {
  const value = text.length > MAX_LENGTH ? undefined : parseJson(text);
  return Array.isArray(value) && value.every((claim) => typeof claim === 'string') ? value : undefined;
}
