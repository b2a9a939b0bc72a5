import { childPath, error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { isChatType, notify } from '../actions/notify.js';
import type { PlanNotification } from '../schema/notifications.js';
import { findPlaceholders } from '../template/placeholders.js';
import { checkUnique } from './names.js';

const PATH = 'spec.notifications';

/** Validates `spec.notifications` (O8.6). */
export const checkNotifications = (entries: readonly PlanNotification[] = []): Problem[] => [
  ...checkUnique(entries, PATH, 'notification'),
  ...entries.flatMap((entry, index) => checkNotification(entry, `${PATH}[${index}]`)),
];

export function checkNotification({ notify: block }: PlanNotification, entryPath: string): Problem[] {
  const path = `${entryPath}.notify`;
  const problems = [
    ...notify.check(block, {}, path).filter(({ reason }) => reason !== 'SecretInSpec'),
    ...checkPlaceholders(block, path),
  ];
  // Unlike an action's, this block is always sent through Temporal.
  if (isChatType(block.type) && block.url !== undefined) {
    const message = `is a ${block.type} webhook URL, which lets anyone post; store it in a Secret and use urlFrom`;
    problems.push(error(`${path}.url`, 'SecretInSpec', message));
  }
  if (block.required !== undefined)
    problems.push(
      warning(`${path}.required`, 'IgnoredField', 'has no effect: a notification never affects a run'),
    );
  return problems;
}

function checkPlaceholders(value: unknown, path: string): Problem[] {
  if (Array.isArray(value))
    return value.flatMap((item, index) => checkPlaceholders(item, childPath(path, index)));
  if (isObject(value))
    return Object.entries(value).flatMap(([key, item]) => checkPlaceholders(item, childPath(path, key)));
  if (typeof value !== 'string') return [];
  return findPlaceholders(value)
    .placeholders.filter(({ reference }) => reference.kind !== 'builtIn' || reference.name === 'mode')
    .map(({ text }) => {
      const message = `contains ${formatFieldValue(text)}; a notification may use only planName, executionName and operation`;
      return error(path, 'InvalidPlaceholder', message);
    });
}
