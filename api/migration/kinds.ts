import { ANNOTATIONS } from '../core/group.js';
import type { KindDescriptor } from '../core/kind-descriptor.js';
import { MIGRATION_NAME } from './names.js';
import { RECORD_ANNOTATIONS } from './run-record.js';
import { migrationSpecSchema, migrationStatusSchema } from './schema.js';

/** The kinds of the `migration` system. */
export const MIGRATION_KINDS: readonly KindDescriptor[] = [
  {
    ...MIGRATION_NAME,
    foreign: { system: 'migration' },
    description:
      'Moves managed clusters from one hub to another, and rolls back those that fail to register.',
    spec: migrationSpecSchema,
    status: migrationStatusSchema,
    columns: [
      {
        name: 'Status',
        type: 'string',
        jsonPath: '.status.phase',
        description: 'Current phase of the migration.',
      },
      {
        name: 'Age',
        type: 'date',
        jsonPath: '.metadata.creationTimestamp',
        description: 'Time since the migration was created.',
      },
    ],
    reviewed: true,
    stamps: { guarded: [...RECORD_ANNOTATIONS, ANNOTATIONS.requestedBy] },
    access: [
      { role: 'bridge', verbs: ['get', 'list', 'watch', 'patch'] },
      { role: 'bridge', part: 'status', verbs: ['patch'] },
    ],
    selectable: [],
  },
];
