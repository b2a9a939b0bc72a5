/**
 * The reference that stands in for a response's body or a declared output in status and in Temporal (S8.4). It is a
 * string, so it travels wherever the value would. Workflow code imports this file.
 */
import type { OutputViews, PassedValues } from './run.js';

export const toHiddenValue = (id: string): string => `[sensitive:${id}]`;

export const parseHiddenValue = (value: unknown): string | undefined =>
  typeof value === 'string' ? /^\[sensitive:(r[0-9a-z]{8,16})\]$/.exec(value)?.[1] : undefined;

export const isHiddenValue = (value: unknown): boolean => parseHiddenValue(value) !== undefined;

/** Whether a task reads a value that only a worker can load. */
export const readsHiddenValue = (task: {
  outputs: OutputViews;
  passed?: PassedValues | undefined;
}): boolean =>
  [
    ...Object.values(task.outputs).flatMap(({ httpResponse, values }) => [
      httpResponse?.body,
      ...Object.values(values ?? {}),
    ]),
    ...Object.values(task.passed ?? {}).map(({ value }) => value),
  ].some(isHiddenValue);
