/** Names of ServiceAccounts, as the API server knows them. */

/** Stands for the controller itself in the record of whom a run was authorised to act as. */
export const CONTROLLER = 'controller';

/** How an account is recorded, and what the API server calls it. */
export const accountUser = (namespace: string, name: string | undefined): string =>
  name === undefined ? CONTROLLER : `system:serviceaccount:${namespace}:${name}`;

/**
 * Whether a text can be the name of a service account. Whatever is not must never be sent: an API server, or something on
 * the way to it, may take an empty user for nobody in particular.
 */
export const isAccountName = (name: string): boolean =>
  name.length <= 253 && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(name);

/** Whether a text can be the name of a namespace. */
export const isNamespaceName = (name: string): boolean =>
  name.length <= 63 && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name);
