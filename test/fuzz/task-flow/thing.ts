/** A kind for tests, with one flow that does the work and one that cleans up. */
import type { ResourceOptions } from '../../../api/task-flow/definition.js';
import type { FlowOptions } from '../../../api/task-flow/flow.js';
import { builders, defineKind, defineResource, z } from 'drover/operator';
import type { Definition } from 'drover/operator';

export const Thing = defineKind({
  group: 'test.example.com',
  version: 'v1',
  kind: 'Thing',
  description: 'A thing.',
  spec: z.object({}),
  statuses: ['new', 'running', 'resting', 'failed', 'deleting'],
});
export const { task, wait, each, flow } = builders(Thing);

export const defineThing = (
  work: Omit<FlowOptions<typeof Thing, unknown>, 'on'>,
  overrides: Partial<ResourceOptions<typeof Thing, undefined>> = {},
): Definition =>
  defineResource(Thing, {
    initial: 'new',
    idle: ['running', 'resting'],
    terminal: ['failed'],
    observe: () => Promise.resolve({ facts: undefined }),
    select: ({ status }) => status,
    flows: [flow('work', { ...work, on: 'new' }), flow('clean up', { on: 'deleting', tasks: work.tasks })],
    deletion: { finalizer: 'test.example.com/thing', status: 'deleting' },
    ...overrides,
  });

export const DELETED = { deletion: { way: 'flow', status: 'deleting' } } as const;
export const PAUSED = { blocked: { reason: 'Paused', message: 'paused' } };
