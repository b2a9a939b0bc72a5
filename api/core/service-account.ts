/** ServiceAccount names and their API server usernames. */

/** Represents the controller's own identity in the record of identities that a run is authorized to act as. */
export const CONTROLLER = 'controller';

/** Returns a ServiceAccount's username, which is also how it is recorded. */
export const accountUser = (namespace: string, name: string | undefined): string =>
  name === undefined ? CONTROLLER : `system:serviceaccount:${namespace}:${name}`;

/**
 * Whether a string is a valid ServiceAccount name. Never send an invalid one: the API server or a proxy could treat an
 * empty user as no impersonation.
 */
export const isAccountName = (name: string): boolean =>
  name.length <= 253 && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(name);

export const isNamespaceName = (name: string): boolean =>
  name.length <= 63 && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name);
