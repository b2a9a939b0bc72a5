/** The kind of object by which people steer flows (F6.7). */
import { z } from 'zod';
import { defineKind } from './kind.js';
import type { Kind, ObjectOf } from './kind.js';

export const RESCUE_TYPES = ['retry', 'skip', 'reset', 'cancel', 'delete', 'ignore-deletion'] as const;

const name = (description: string) => z.string().max(253).describe(description);

const spec = z.object({
  type: name(`What to do: ${RESCUE_TYPES.join(', ')}.`),
  targetKind: name('Kind of the object to steer.'),
  targetResName: name('Its name, in the namespace of the rescue.'),
  targetStatus: name('For reset: the status to go to.').optional(),
  targetGV: name('Its group and version; only those of the operator are allowed.').optional(),
  namespace: name('Its namespace; only that of the rescue is allowed.').optional(),
});

const status = z.object({
  status: z.string().optional().describe('Successful or Failed. Both are final.'),
  message: z.string().optional().describe('Why it was refused, or what is left to do.'),
});

export type RescueKind = Kind<z.infer<typeof spec>, z.infer<typeof status>, 'Successful'>;
export type RescueObject = ObjectOf<RescueKind>;

/** Declares the kind whose objects carry `retry`, `skip`, `reset` and the other verbs to the flows of a group. */
export const defineRescue = (options: { group: string; version: string; kind: string }): RescueKind =>
  defineKind({
    ...options,
    description: 'Asks, once, for something to be done about the flow of another object.',
    spec,
    status,
    statuses: ['Successful'],
    columns: [
      { name: 'Type', type: 'string', jsonPath: '.spec.type', description: 'What is asked for.' },
      {
        name: 'Target',
        type: 'string',
        jsonPath: '.spec.targetResName',
        description: 'The object to steer.',
      },
      {
        name: 'Message',
        type: 'string',
        jsonPath: '.status.message',
        description: 'Why it was refused.',
        priority: 1,
      },
    ],
  });
