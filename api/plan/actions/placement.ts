import { z } from 'zod';
import { error } from '../../core/fields.js';
import type { Problem } from '../../core/problem.js';
import { checkName } from '../validate/names.js';
import type { ActionDescriptor } from './descriptor.js';

const name = (text: string) => z.string().min(1).max(1024).describe(`${text} May be a placeholder.`);

const placementActionSchema = z
  .object({
    name: name('Name of the DRPlacementControl.'),
    namespace: name("Its namespace (default: the execution's).").optional(),
    cluster: name('The cluster that the application moves to.'),
    dryRun: z
      .boolean()
      .optional()
      .describe(
        'Failover only: start a test copy, and leave the application at home (default false). A Drill always tests.',
      ),
    until: z
      .enum(['Available', 'Completed'])
      .optional()
      .describe(
        'Available: until it runs on that cluster; the default of Failover. Completed: until its peer is ready too; the default of Relocate.',
      ),
  })
  .describe('An application that a DRPlacementControl protects, and where it goes.');
type PlacementBlock = z.infer<typeof placementActionSchema>;

const checkNames = ({ name: control, namespace, cluster }: PlacementBlock, path: string): Problem[] => [
  ...checkName(control, `${path}.name`, 'subdomain'),
  ...(namespace === undefined ? [] : checkName(namespace, `${path}.namespace`, 'label')),
  ...checkName(cluster, `${path}.cluster`, 'label'),
];

const shared = {
  field: 'placement',
  schema: placementActionSchema,
  title: 'The application to move (types Failover and Relocate).',
  preflight: 'look',
  traits: { isWait: true, asksFirst: true },
  captures: true,
  names: { name: 'subdomain', namespace: 'label', cluster: 'label' },
  outputs: {
    placement: z
      .object({
        from: z.string().describe('The cluster that it ran on before.'),
        to: z.string().describe('The cluster that was asked for.'),
        phase: z.string().describe('Phase of the DRPlacementControl when the action ended.'),
        availableSeconds: z
          .int()
          .optional()
          .describe('From the start of the move until the application was available.'),
        durationSeconds: z
          .int()
          .optional()
          .describe('From the start of the move until it was completed, if the action waited for that.'),
        lastGroupSyncTime: z
          .string()
          .optional()
          .describe('The last sync before the move: a failover loses what was written later.'),
      })
      .optional()
      .describe('Failover and Relocate: the move.'),
  },
  summary: ({ name: control, cluster, dryRun }: PlacementBlock) =>
    `${dryRun === true ? 'tests' : 'moves'} ${control} to ${cluster}`,
} as const;

/** Failover: starts an application on its peer cluster, from the last synced copy (P15). */
export const failover = {
  ...shared,
  timeoutMs: 30 * 60_000,
  check: (block, _step, path) => checkNames(block, path),
} as const satisfies ActionDescriptor<PlacementBlock>;

/** Relocate: moves an application without losing a write (P15). */
export const relocate = {
  ...shared,
  timeoutMs: 2 * 3_600_000,
  check: (block, _step, path) => [
    ...checkNames(block, path),
    ...(block.dryRun === true
      ? [error(`${path}.dryRun`, 'InvalidField', 'is true; only an action of type Failover can be a test')]
      : []),
  ],
} as const satisfies ActionDescriptor<PlacementBlock>;
