/** The `claims` annotation, from which a new epoch learns what the running plan must restore (P27.5). */
import { isObject, parseJson } from '../core/json.js';

export interface AwaitedClaims {
  protected: string[];
  /** The UID of the VRG that may shorten that list. */
  vrg?: string;
  /** By cluster: the claims that were missing while a workload could create them empty. */
  unrestored: Record<string, string[]>;
}

/** A quarter of the size that Kubernetes allows for all annotations of an object. */
const MAX_LENGTH = 65_536;

/** Returns null, which removes the annotation, for lists that are too long: a part would pass for the whole. */
export function formatAwaitedClaims(claims: AwaitedClaims | undefined): string | null {
  const text = JSON.stringify(claims ?? {});
  return claims === undefined || text.length > MAX_LENGTH ? null : text;
}

export function parseAwaitedClaims(text = ''): AwaitedClaims | undefined {
  const value = text.length > MAX_LENGTH ? undefined : parseJson(text);
  if (!isObject(value) || !isObject(value.unrestored)) return undefined;
  const isValid = [value.protected, ...Object.values(value.unrestored)].every(
    (list) => Array.isArray(list) && list.every((claim) => typeof claim === 'string'),
  );
  return isValid ? (value as unknown as AwaitedClaims) : undefined;
}
