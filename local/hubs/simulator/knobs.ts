import { parseDuration } from '../../../api/core/duration.js';

/** Each knob delays one thing, by a duration such as `5s` or for ever by `never`. `0s` is the default. */
export const KNOBS = {
  prepare: 'the klusterlet applies a changed klusterlet work of its own hub',
  notice: 'the klusterlet notices that its hub refuses it',
  reconnect: 'the klusterlet reaches another hub',
  apply: 'the klusterlet applies its first work on the other hub',
  secure: "the klusterlet takes over the other hub's own credential",
  return: 'the klusterlet reaches its own hub again',
  available: 'the cluster reports itself Available',
  token: 'on a hub: the token of a ManagedServiceAccount is issued',
} as const;

/** The knobs of one cluster or hub. */
export type Knobs = Partial<Record<keyof typeof KNOBS, string>>;

/** The ConfigMap on the global hub that holds them, as JSON by name. */
export const KNOB_MAP = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default', name: 'hub-simulator' };

/** Milliseconds of a knob's value; undefined for one that makes no sense. */
export const delayOf = (value = '0s'): number | undefined =>
  value === 'never' ? Infinity : parseDuration(value);
