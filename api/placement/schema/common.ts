/** Schema fields that several Ramen CRDs share. */
import { z } from 'zod';
import { cel } from '../../core/schema.js';

/** Limit for lists that Ramen leaves unbounded. */
export const RAMEN_MAX_ITEMS = 10_000;

export const optionalStringField = (description: string) => z.string().optional().describe(description);
export const optionalStringListField = (description: string) =>
  z.array(z.string()).max(RAMEN_MAX_ITEMS).optional().describe(description);
export const immutableFieldRule = (field: string) =>
  cel({ rule: 'self == oldSelf', message: `${field} is immutable` });

export const labelSelectorField = (description: string) =>
  z
    .object({
      matchLabels: z.record(z.string(), z.string()).optional().describe('Labels that must all match.'),
      matchExpressions: z
        .array(
          z
            .object({
              key: z.string().describe('The label key.'),
              operator: z.string().describe('In, NotIn, Exists or DoesNotExist.'),
              values: optionalStringListField('Values for In and NotIn.'),
            })
            .describe('A requirement on one label.'),
        )
        .max(100)
        .optional()
        .describe('Requirements that must all be met.'),
    })
    .describe(description);

/** A reference with all the fields of a Kubernetes ObjectReference. */
export const objectReferenceField = (description: string) =>
  z
    .object({
      apiVersion: optionalStringField('API version of the object.'),
      kind: optionalStringField('Kind of the object.'),
      name: optionalStringField('Name of the object.'),
      namespace: optionalStringField('Namespace of the object.'),
      uid: optionalStringField('Ignored.'),
      resourceVersion: optionalStringField('Ignored.'),
      fieldPath: optionalStringField('Ignored.'),
    })
    .describe(description);
