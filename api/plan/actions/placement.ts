import { z } from 'zod';
import { error } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { labelSelectorSchema } from '../schema/actions/label-selector.js';
import { checkName } from '../validate/names.js';
import { checkSelector, summarizeSelector } from '../validate/selector.js';
import type { ActionDescriptor } from './descriptor.js';

const name = (text: string) => z.string().min(1).max(1024).describe(`${text} May be a placeholder.`);

const placementActionSchema = z
  .object({
    name: name('Name of the DRPlacementControl; required without from.').optional(),
    namespace: name("Its namespace, or the one to select from (default: the execution's).").optional(),
    cluster: name('Cluster to move the application to; required without from.').optional(),
    from: name('Instead of name and cluster: move every application of this cluster to its peer.').optional(),
    allNamespaces: z.boolean().optional().describe('With from: select from all namespaces (default false).'),
    selector: labelSelectorSchema
      .optional()
      .describe('With from: select only the DRPlacementControls with these labels.'),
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
        'Continue from an incomplete, old or missing copy, and without the claims that the cluster cannot restore (default false). It needs the verb resolve. Tests and the undo never do.',
      ),
    until: z
      .enum(['Available', 'Completed'])
      .optional()
      .describe(
        "Available (Failover's default): wait until it runs on the cluster. Completed (Relocate's default): wait until its peer is also ready.",
      ),
  })
  .describe(
    'An application protected by a DRPlacementControl and its destination, or a cluster to evacuate.',
  );
type PlacementBlock = z.infer<typeof placementActionSchema>;

const checkBlock = (block: PlacementBlock, path: string): Problem[] => [
  ...checkName(block.name, `${path}.name`, 'subdomain'),
  ...checkName(block.namespace, `${path}.namespace`, 'label'),
  ...checkName(block.cluster, `${path}.cluster`, 'label'),
  ...checkName(block.from, `${path}.from`, 'label'),
  ...checkSelector(block.selector, `${path}.selector`),
  ...checkForm(block, path),
];

/** A block names either one application and its target, or a cluster to leave. */
function checkForm(block: PlacementBlock, path: string): Problem[] {
  const forbid = (fields: (keyof PlacementBlock)[], why: string): Problem[] =>
    fields
      .filter((field) => block[field] !== undefined)
      .map((field) => error(`${path}.${field}`, 'InvalidField', `${why}; remove it`));
  if (block.from !== undefined)
    return [
      ...forbid(['name', 'cluster'], 'conflicts with from, which moves each application to its peer'),
      ...(block.allNamespaces === true ? forbid(['namespace'], 'conflicts with allNamespaces') : []),
    ];
  return [
    ...(['name', 'cluster'] as const)
      .filter((field) => block[field] === undefined)
      .map((field) => error(`${path}.${field}`, 'InvalidField', 'is missing; set name and cluster, or from')),
    ...forbid(['allNamespaces', 'selector'], 'applies only with from'),
  ];
}

function summarize(block: PlacementBlock): string {
  const { from, selector, allNamespaces, namespace } = block;
  const verb = block.dryRun === true ? 'tests' : 'moves';
  if (from === undefined) return `${verb} ${block.name} to ${block.cluster}`;
  const where = allNamespaces === true ? 'all namespaces' : (namespace ?? "the execution's namespace");
  return `${verb} the applications of ${from} in ${where}${selector ? ` with ${summarizeSelector(selector)}` : ''}`;
}

const shared = {
  field: 'placement',
  schema: placementActionSchema,
  title: 'The applications to move (types Failover and Relocate).',
  preflight: 'inspect',
  traits: { isWait: true, asksFirst: true },
  captures: true,
  names: { name: 'subdomain', namespace: 'label', cluster: 'label', from: 'label' },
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
    evacuation: z
      .object({
        queued: z.int().describe('Applications whose move has not started.'),
        restoring: z.int().describe('Applications that are moving.'),
        available: z.int().describe('Applications that have reached the state that until names.'),
        stuck: z.int().describe('Applications whose move waits or has failed.'),
        leftOut: z.int().describe('Applications whose move could not be requested.'),
      })
      .optional()
      .describe('Failover and Relocate with from: the totals when the action ended.'),
  },
  summary: summarize,
} as const;

/** Failover: starts an application on its peer cluster, from the last synced copy (P15). */
export const failover = {
  ...shared,
  timeoutMs: 30 * 60_000,
  check: (block, _step, path) => checkBlock(block, path),
} as const satisfies ActionDescriptor<PlacementBlock>;

/** Relocate: moves an application without data loss (P15). */
export const relocate = {
  ...shared,
  timeoutMs: 2 * 3_600_000,
  check: (block, _step, path) => [
    ...checkBlock(block, path),
    ...(block.dryRun === true
      ? [error(`${path}.dryRun`, 'InvalidField', 'is true; only a Failover action supports a dry run')]
      : []),
  ],
} as const satisfies ActionDescriptor<PlacementBlock>;
