/** The fields of fenced drills and of emergency runs. */
import { z } from 'zod';
import { duration, time } from '../../core/schema.js';
import { parameterSchema } from './common.js';

const names = (text: string) => z.array(z.string().min(1).max(317)).max(100).optional().describe(text);

const fenceSchema = z
  .object({
    namespaces: names(
      'Namespaces that the drill may write to. Each needs the label dr.bkbcs.tencent.com/drill-target: allowed.',
    ),
    hosts: names('Hosts, as host or host:port, that HTTP and Notify actions may connect to.'),
    clusters: names('API servers, as host or host:port, of the target clusters that the drill may write to.'),
    placements: names('DRPlacementControls, as namespace/name, that may run a test failover.'),
  })
  .describe('What the drill may change. Entries are exact names, and an absent list allows nothing.');
/** What a fenced drill may change. */
export type DrillFence = z.infer<typeof fenceSchema>;

const DRILL_MODES = ['Run', 'DryRun', 'Skip'] as const;
/** What a fenced drill does with an action. */
export type DrillMode = (typeof DRILL_MODES)[number];

export const drillSchema = z
  .object({
    fence: fenceSchema,
    params: z
      .array(parameterSchema)
      .max(1000)
      .optional()
      .describe("Parameters of drills. They override all others except the execution's; not with valueFrom."),
    default: z
      .enum(DRILL_MODES)
      .optional()
      .describe('What a drill does with an action that has no drill field (default DryRun).'),
    mayOverlap: names(
      'Other plans, as name or namespace/name, whose real runs do not keep a drill from their objects, such as an install or a failback.',
    ),
    holdFor: duration('How long the result stays before the clean-up (default 0s, at most 24h).').optional(),
    timeout: duration('Time limit of the stages (default 4h).').optional(),
  })
  .describe(
    'Makes every Drill of this plan a fenced drill, which cannot write outside its fence and cleans up.',
  );
/** A plan's settings for fenced drills. */
export type DrillSpec = z.infer<typeof drillSchema>;

/** The fields with which an action adapts to the run mode. */
export const runModeStepFields = {
  drill: z
    .enum(DRILL_MODES)
    .optional()
    .describe(
      "In a fenced drill: Run, DryRun or Skip. Approval, Notify, Plan and a Wait for a duration run by default; other actions follow the plan's drill.default.",
    ),
  emergency: z
    .object({
      timeout: duration('Replaces timeout.').optional(),
      retryLimit: z.int().min(0).max(100).optional().describe('Replaces retryPolicy.limit.'),
      tolerateFailure: z
        .boolean()
        .optional()
        .describe('If the action fails, it is Skipped and the run continues (default false).'),
      catchUp: z
        .boolean()
        .optional()
        .describe(
          'Whether Drover does the tolerated action by itself once its target answers again. Default: true for a step that only reads or plainly stops, such as a Patch to 0 replicas. With true, continue --owed does it too.',
        ),
    })
    .optional()
    .describe('Settings for an Emergency run, so that it does not wait for a site that is down.'),
};

export const drillCoverageSchema = z
  .object({
    ran: z.int().describe('Actions that ran.'),
    dryRun: z.int().describe('Actions that were only checked by dry run.'),
    skipped: z.int().describe('Actions that were neither run nor checked.'),
  })
  .describe('How much of the plan a fenced drill has exercised.');
/** How much of the plan a fenced drill has exercised. */
export type DrillCoverage = z.infer<typeof drillCoverageSchema>;

export const drillStatusFields = {
  holdUntil: time('Fenced drill: when the clean-up starts.'),
  drillCoverage: drillCoverageSchema.optional(),
};

export const drillRecordFields = {
  actionsDigest: z
    .string()
    .optional()
    .describe("Digest of the plan's stages and actions when the drill started."),
  cleanedUp: z.boolean().optional().describe('Whether the drill undid its changes.'),
  coverage: drillCoverageSchema.optional(),
  incomplete: z.boolean().optional().describe('Set if the drill left out actions for a real run.'),
  ranNothing: z
    .boolean()
    .optional()
    .describe('Set if the drill left out every action that changes something.'),
};
