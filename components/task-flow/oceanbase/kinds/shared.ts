/** Schema helpers shared by all kinds. Field names match ob-operator's. */
import { z } from 'drover/operator';
import type { Kind } from 'drover/operator';

export const API = { group: 'oceanbase.oceanbase.com', version: 'v1alpha1' };

export const GIB = 2 ** 30;

const OPEN = { 'x-kubernetes-preserve-unknown-fields': true };
const QUANTITY = /^(\d+(?:\.\d+)?)(m|[kMGTP]|[KMGTP]i)?$/;

export const textField = (description: string): z.ZodString => z.string().describe(description);

export const tenantNameField = textField("The tenant's name in the database.").regex(
  /^[_a-zA-Z][_a-zA-Z0-9]{0,127}$/,
  'must consist of letters, digits and "_", and must not start with a digit',
);

/** An object that is passed through unchanged. */
export const passthroughObject = (description: string): z.ZodType<Record<string, unknown>> =>
  z.looseObject({}).meta(OPEN).describe(description);

export const quantity = (description: string): z.ZodType<number | string> =>
  z
    .union([z.number(), z.string().regex(QUANTITY, 'must be a quantity such as 2, 500m or 10Gi')])
    .meta(OPEN)
    .describe(description);

/** Parses a Kubernetes quantity. */
export function quantityToNumber(value: number | string = 0): number {
  const [, digits, suffix] = QUANTITY.exec(String(value)) ?? [];
  if (suffix === undefined) return Number(value);
  if (suffix === 'm') return Number(digits) / 1000;
  return (
    Number(digits) *
    (suffix.endsWith('i') ? 1024 : 1000) ** ('KMGTP'.indexOf(suffix.charAt(0).toUpperCase()) + 1)
  );
}

export const nameValueSchema = z.object({
  name: textField('Name of the setting.'),
  value: textField('Value of the setting.'),
});

export const column = (name: string, jsonPath: string): NonNullable<Kind['columns']>[number] => ({
  name,
  jsonPath,
  type: 'string',
  description: jsonPath.slice(1),
});
