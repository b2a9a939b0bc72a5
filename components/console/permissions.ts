/** Evaluates RBAC rules as the API server does, to decide which buttons are enabled (O10.8). */
import { GROUP } from '../../api/core/group.js';
import type { ViewPermission } from '../../api/core/view/model.js';
import type { AccessRules } from './protocol.js';

const covers = (granted: readonly string[] | undefined, wanted: string): boolean =>
  granted?.some((each) => each === '*' || each === wanted) === true;

export function isGranted({ rules }: AccessRules, { group, resource, name, verbs }: ViewPermission): boolean {
  return rules.some(
    ({ apiGroups, resources, resourceNames = [], verbs: granted }) =>
      covers(apiGroups, group) &&
      covers(resources, resource) &&
      (resourceNames.length === 0 || (name !== undefined && resourceNames.includes(name))) &&
      verbs.some((verb) => covers(granted, verb)),
  );
}

/** Returns the permissions that the user is known to lack. With incomplete rules, only the API server can tell. */
export const findMissingPermissions = (
  access: AccessRules,
  permissions: readonly ViewPermission[],
): ViewPermission[] => (access.isIncomplete ? [] : permissions.filter((each) => !isGranted(access, each)));

export const CREATE_RUNS = [{ group: GROUP, resource: 'drplanexecutions', verbs: ['create'] }];
