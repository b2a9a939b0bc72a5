import { isObject } from '../../api/core/json.js';
import type { HubReport } from './contract-events.js';

const isString = (value: unknown): boolean => typeof value === 'string';
const isStringArray = (value: unknown): boolean => Array.isArray(value) && value.every(isString);
const isDependencyList = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.every((one) => isObject(one) && isStringArray([one.kind, one.name]) && isStringArray(one.clusters));

/**
 * Validates a signal's argument (M11.6). A wrong type would throw on every replay and block the run permanently. Fields
 * that are only compared need no check.
 */
export function isHubReport(value: unknown): value is HubReport {
  if (!isObject(value)) return false;
  const { eventId, errMessage = '', managedClusters = [], failedClusters = [], clusterErrors = {} } = value;
  return (
    isDependencyList(value.dependencies ?? []) &&
    isDependencyList(value.missing ?? []) &&
    isObject(clusterErrors) &&
    [[eventId, errMessage], managedClusters, failedClusters, Object.values(clusterErrors)].every(
      isStringArray,
    )
  );
}
