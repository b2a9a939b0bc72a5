import { readJson } from '../releases.js';

interface Schema {
  $ref?: string;
  type?: string | string[];
  enum?: unknown[];
  properties?: Record<string, Schema>;
  items?: Schema;
  additionalProperties?: Schema | boolean;
  definitions?: Record<string, Schema>;
}

/** Every value that the chart's schema accepts, with its types and enum values. */
export function listChartValues(): string[] {
  const root = readJson<Schema>('deploy/chart/values.schema.json');

  function resolve(schema: Schema): Schema {
    if (schema.$ref === undefined) return schema;
    const target = root.definitions?.[schema.$ref.replace('#/definitions/', '')];
    if (target === undefined) throw new Error(`the chart's schema does not define ${schema.$ref}`);
    return resolve(target);
  }

  function listValue(path: string, schema: Schema): string[] {
    const { type = [], enum: values = [], properties = {}, items, additionalProperties } = resolve(schema);
    return [
      ...[type].flat().map((name) => `${path} ${name}`),
      ...values.map((value) => `${path} value ${JSON.stringify(value)}`),
      ...Object.entries(properties).flatMap(([name, child]) => listValue(`${path}.${name}`, child)),
      ...(items === undefined ? [] : listValue(`${path}[]`, items)),
      ...(typeof additionalProperties === 'object' ? listValue(`${path}.*`, additionalProperties) : []),
    ];
  }

  return listValue('chart .Values', root);
}
