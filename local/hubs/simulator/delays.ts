import { parseDuration } from '../../../api/core/duration.js';

/**
 * Each setting delays one action, either by a duration such as `5s` or indefinitely with `never`. The default is `0s`.
 */
export const DELAY_SETTINGS = {
  prepare: 'the klusterlet applies an updated klusterlet ManifestWork from its own hub',
  notice: 'the klusterlet notices that its hub rejects it',
  reconnect: 'the klusterlet reaches another hub',
  apply: 'the klusterlet applies its first ManifestWork from the other hub',
  secure: "the klusterlet switches to the other hub's own credential",
  return: 'the klusterlet reaches its own hub again',
  available: 'the cluster reports itself Available',
  token: 'on a hub: the token of a ManagedServiceAccount is issued',
} as const;

/** The delay settings of one cluster or hub. */
export type DelaySettings = Partial<Record<keyof typeof DELAY_SETTINGS, string>>;

/** The ConfigMap on the global hub that holds the settings as JSON, keyed by cluster or hub name. */
export const DELAY_CONFIG_MAP = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace: 'default',
  name: 'hub-simulator',
};

/** Returns a setting's delay in milliseconds, or undefined if the value is invalid. */
export const parseDelay = (value = '0s'): number | undefined =>
  value === 'never' ? Infinity : parseDuration(value);
