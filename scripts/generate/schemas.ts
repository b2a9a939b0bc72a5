import { buildCrd } from '../../api/core/schemas/crd.js';
import { buildSchemaFiles, type CrdWithSchemas } from '../../api/core/schemas/json-schema.js';
import { ALL_KINDS } from '../../api/kinds.js';
import { MANAGED_KINDS } from '../../api/placement/kinds.js';
import { buildOperatorCrds } from '../../components/task-flow/kit/generate/crds.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';

/** Generates the JSON Schema of every kind that has a CRD in `deploy`, keyed by path. */
export function generateSchemaFiles(): [string, string][] {
  const crds: object[] = [...[...ALL_KINDS, ...MANAGED_KINDS].map(buildCrd), ...buildOperatorCrds(oceanbase)];
  return [...buildSchemaFiles(crds as CrdWithSchemas[])].map(([file, schema]) => [
    `deploy/schemas/${file}`,
    `${JSON.stringify(schema, null, 2)}\n`,
  ]);
}
