/** Tables of parameters. The value of one whose name suggests a secret is never shown. */
import type { ViewTable } from '../../core/view/model.js';
import { toTables } from '../../core/view/parts.js';
import type { DRPlanExecution, Parameter } from '../types.js';
import { hideSecretText, showValue } from './secret-text.js';

const TABLE = { id: 'parameters', title: 'Parameters' };

export function describeParameter({ name, value, default: fallback, valueFrom }: Parameter): string {
  const from = valueFrom?.stageOutput;
  if (from !== undefined) return `output ${from.name} of ${from.stage}/${from.action}`;
  const source = valueFrom?.manifestRef;
  if (source !== undefined)
    return `${source.jsonPath} of ${source.kind} ${source.name ?? source.labelSelector ?? ''}`.trim();
  return (value ?? fallback) === undefined ? '' : showValue(name, value ?? fallback);
}

export const toParameterTables = (params: readonly Parameter[] = []): ViewTable[] =>
  toTables({
    ...TABLE,
    columns: ['Name', 'Value', 'Description'],
    rows: params.map((one) => ({
      cells: [one.name, describeParameter(one), hideSecretText(one.description ?? '')],
    })),
  });

/** Lists the values that the execution sets, followed by the changes that retries made. */
export function buildRunParameterTable({ spec, status }: DRPlanExecution): ViewTable {
  const changes = (status?.interventions ?? []).flatMap(({ result, params = {}, user, at }) =>
    Object.entries(result === 'Applied' ? params : {}).map(([name, value]) => ({
      cells: [name, showValue(name, value), `retry of ${at} by ${user}`],
    })),
  );
  return {
    ...TABLE,
    columns: ['Name', 'Value', 'Set by'],
    rows: [
      ...(spec.params ?? []).map((one) => ({ cells: [one.name, describeParameter(one), 'the execution'] })),
      ...changes,
    ],
    note: 'Other parameters have the values of the plan and its workflows. The report lists all of them.',
  };
}
