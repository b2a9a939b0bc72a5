/** The rescue kind, whose objects let users intervene in flows (F6.7). */
import { z } from 'zod';
import { defineKind } from './kind.js';
import type { Kind, ObjectOf } from './kind.js';

export const RESCUE_TYPES = ['retry', 'skip', 'reset', 'cancel', 'delete', 'ignore-deletion'] as const;

const name = (description: string) => z.string().max(253).describe(description);

const spec = z.object({
  type: name(`The action to perform: ${RESCUE_TYPES.join(', ')}.`),
  targetKind: name('Kind of the target object.'),
  targetResName: name('Name of the target object, in the same namespace as the rescue.'),
  targetStatus: name('For reset: the status to move to.').optional(),
  targetGV: name("Group and version of the target; must be the operator's.").optional(),
  namespace: name('Namespace of the target; must be the namespace of the rescue.').optional(),
});

const status = z.object({
  status: z.string().optional().describe('Successful or Failed. Both are final.'),
  message: z.string().optional().describe('Why the rescue was rejected, or what remains to be done.'),
});

export type RescueKind = Kind<z.infer<typeof spec>, z.infer<typeof status>, 'Successful'>;
export type RescueObject = ObjectOf<RescueKind>;

/**
 * Declares the kind whose objects request `retry`, `skip`, `reset` and the other actions on the flows of an API group.
 */
export const defineRescue = (options: { group: string; version: string; kind: string }): RescueKind =>
  defineKind({
    ...options,
    description: 'A one-time request to intervene in the flow of another object.',
    spec,
    status,
    statuses: ['Successful'],
    columns: [
      { name: 'Type', type: 'string', jsonPath: '.spec.type', description: 'The requested action.' },
      {
        name: 'Target',
        type: 'string',
        jsonPath: '.spec.targetResName',
        description: 'The target object.',
      },
      {
        name: 'Message',
        type: 'string',
        jsonPath: '.status.message',
        description: 'Why the rescue was rejected.',
        priority: 1,
      },
    ],
  });
