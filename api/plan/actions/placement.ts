import { z } from 'zod';
import { error } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { checkName } from '../validate/names.js';
import type { ActionDescriptor } from './descriptor.js';

const name = (text: string) => z.string().min(1).max(1024).describe(`${text} May be a placeholder.`);

const placementActionSchema = z
  .object({
    name: name('Name of the DRPlacementControl.'),
    namespace: name("Its namespace (default: the execution's).").optional(),
    cluster: name('Cluster to move the application to.'),
    dryRun: z
      .boolean()
      .optional()
      .describe(
        'Failover only: start a test copy without moving the application (default false). A Drill always tests.',
      ),
    acceptLoss: z
      .boolean()
      .optional()
      .describe(
        'Continue without the claims that the cluster cannot restore (default false). It needs the verb resolve. Tests and the undo never do.',
      ),
    until: z
      .enum(['Available', 'Completed'])
      .optional()
      .describe(
        "Available (Failover's default): wait until it runs on the cluster. Completed (Relocate's default): wait until its peer is also ready.",
      ),
  })
  .describe('An application protected by a DRPlacementControl, and its destination.');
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
  preflight: 'inspect',
  traits: { isWait: true, asksFirst: true },
  captures: true,
  names: { name: 'subdomain', namespace: 'label', cluster: 'label' },
  outputs: {
    placement: z
      .object({
        from: z.string().describe('Cluster it ran on before the move.'),
        to: z.string().describe('Requested target cluster.'),
        phase: z.string().describe('Phase of the DRPlacementControl when the action ended.'),
        availableSeconds: z
          .int()
          .optional()
          .describe('Seconds from the start of the move until it was available.'),
        durationSeconds: z
          .int()
          .optional()
          .describe('Seconds from the start of the move to completion, if the action waited for it.'),
        lastGroupSyncTime: z
          .string()
          .optional()
          .describe('Time of the last sync before the move. A failover loses later writes.'),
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

/** Relocate: moves an application without data loss (P15). */
export const relocate = {
  ...shared,
  timeoutMs: 2 * 3_600_000,
  check: (block, _step, path) => [
    ...checkNames(block, path),
    ...(block.dryRun === true
      ? [error(`${path}.dryRun`, 'InvalidField', 'is true; only a Failover action supports a dry run')]
      : []),
  ],
} as const satisfies ActionDescriptor<PlacementBlock>;
