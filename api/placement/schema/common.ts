/** Schema fields that several Ramen CRDs share. */
import { z } from 'zod';
import { cel } from '../../core/schema.js';

/** Limit for lists that Ramen leaves unbounded. */
export const MAX_ITEMS = 10_000;

export const text = (meaning: string) => z.string().optional().describe(meaning);
export const texts = (meaning: string) => z.array(z.string()).max(MAX_ITEMS).optional().describe(meaning);
export const immutable = (field: string) =>
  cel({ rule: 'self == oldSelf', message: `${field} is immutable` });

export const selector = (meaning: string) =>
  z
    .object({
      matchLabels: z.record(z.string(), z.string()).optional().describe('Labels that must all match.'),
      matchExpressions: z
        .array(
          z
            .object({
              key: z.string().describe('The label key.'),
              operator: z.string().describe('In, NotIn, Exists or DoesNotExist.'),
              values: texts('Values for In and NotIn.'),
            })
            .describe('A requirement on one label.'),
        )
        .max(100)
        .optional()
        .describe('Requirements that must all be met.'),
    })
    .describe(meaning);

/** A reference with all the fields of a Kubernetes ObjectReference. */
export const reference = (meaning: string) =>
  z
    .object({
      apiVersion: text('API version of the object.'),
      kind: text('Kind of the object.'),
      name: text('Name of the object.'),
      namespace: text('Namespace of the object.'),
      uid: text('Ignored.'),
      resourceVersion: text('Ignored.'),
      fieldPath: text('Ignored.'),
    })
    .describe(meaning);
