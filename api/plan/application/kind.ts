import type { KindDescriptor } from '../../core/kind-descriptor.js';
import { APPLICATION_KIND_NAME } from './names.js';
import { applicationSpecSchema, applicationStatusSchema } from './schema.js';

const ready = (field: string): string => `.status.conditions[?(@.type=="Ready")].${field}`;

export const APPLICATION_KIND = {
  ...APPLICATION_KIND_NAME,
  description: 'An application on two sites. It owns one DRPlan for each direction.',
  spec: applicationSpecSchema,
  status: applicationStatusSchema,
  columns: [
    { name: 'Active', type: 'string', jsonPath: '.status.activeSite', description: 'The active site' },
    {
      name: 'Ready',
      type: 'string',
      jsonPath: ready('status'),
      description: 'Whether a failover would work',
    },
    { name: 'Reason', type: 'string', jsonPath: ready('reason'), description: 'Ready reason' },
    {
      name: 'Data-Age',
      type: 'date',
      jsonPath: '.status.data.lastSync',
      description: "The most that the standby's data can be behind. Empty if unknown.",
    },
    {
      name: 'Surveyed',
      type: 'date',
      jsonPath: '.status.surveyedAt',
      description: 'Last survey of the sites',
    },
    {
      name: 'Age',
      type: 'date',
      jsonPath: '.metadata.creationTimestamp',
      description: 'Time since creation',
    },
    {
      name: 'Last-Move',
      type: 'string',
      jsonPath: '.status.move.execution',
      description: 'Newest execution',
      priority: 1,
    },
    {
      name: 'Message',
      type: 'string',
      jsonPath: ready('message'),
      description: 'Ready message',
      priority: 1,
    },
  ],
  reviewed: true,
  access: [
    ...(['bridge', 'view', 'operator', 'driller'] as const).map((role) => ({
      role,
      verbs: ['get', 'list', 'watch'],
    })),
    { role: 'edit', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] },
    { role: 'bridge', part: 'status', verbs: ['patch'] },
  ],
  selectable: ['.status.activeSite'],
} as const satisfies KindDescriptor;
