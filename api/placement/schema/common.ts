/** Fields that several of Ramen's kinds have. */
import { z } from 'zod';
import { cel } from '../../core/schema.js';

/** Bound of lists that the original leaves open. */
export const MAX_ITEMS = 10_000;

/** An optional text. */
export const text = (meaning: string) => z.string().optional().describe(meaning);
/** An optional list of texts. */
export const texts = (meaning: string) => z.array(z.string()).max(MAX_ITEMS).optional().describe(meaning);
/** The rule of a field that cannot change. */
export const immutable = (field: string) =>
  cel({ rule: 'self == oldSelf', message: `${field} is immutable` });

/** A label selector. */
export const selector = (meaning: string) =>
  z
    .object({
      matchLabels: z.record(z.string(), z.string()).optional().describe('Labels that must all be there.'),
      matchExpressions: z
        .array(
          z
            .object({
              key: z.string().describe('The label.'),
              operator: z.string().describe('In, NotIn, Exists or DoesNotExist.'),
              values: texts('Values for In and NotIn.'),
            })
            .describe('A requirement on one label.'),
        )
        .max(100)
        .optional()
        .describe('Requirements that must all hold.'),
    })
    .describe(meaning);

/** A reference to an object, with all fields of Kubernetes' ObjectReference. */
export const reference = (meaning: string) =>
  z
    .object({
      apiVersion: text('API version of the object.'),
      kind: text('Kind of the object.'),
      name: text('Name of the object.'),
      namespace: text('Namespace of the object.'),
      uid: text('Not read.'),
      resourceVersion: text('Not read.'),
      fieldPath: text('Not read.'),
    })
    .describe(meaning);
