import { collectMetrics } from '../../../scripts/observability/metric-table.js';

/** The metrics that the code registers, with their types and labels. */
export const listMetrics = (): string[] =>
  collectMetrics().own.flatMap(({ name, type, labels }) => [
    `metric ${name}`,
    `metric ${name} type ${type}`,
    ...labels.map((label) => `metric ${name} label ${label}`),
  ]);
