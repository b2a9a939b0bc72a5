import { z } from 'zod';
import { DURATION, PRESERVE, time } from '../../core/schema.js';
import { targetSchema } from './actions/target.js';
import { parameterSchema } from './common.js';

/** Maximum number of critical path segments in an execution's status (O6.4). */
export const MAX_CRITICAL_SEGMENTS = 50;

export const POSITIVE_DURATION_RULE = 'must be a duration above zero, such as 30s, 15m or 1h30m';

/**
 * The CRD accepts any type, so that `rto: 0` reaches admission. The API server's own error for a number would name
 * neither the value nor the format.
 */
const target = (text: string) =>
  z
    .union([z.string().regex(DURATION, POSITIVE_DURATION_RULE).max(32), z.never()], POSITIVE_DURATION_RULE)
    .meta(PRESERVE)
    .optional()
    .describe(text);

const valueFromSchema = parameterSchema.shape.valueFrom.unwrap();

const lastSyncRefSchema = valueFromSchema.shape.manifestRef.unwrap().extend({
  target: targetSchema.optional().describe("The cluster that has the object (default Drover's own)."),
});
export type LastSyncRef = z.infer<typeof lastSyncRefSchema>;

export const objectivesSpecSchema = z
  .object({
    rto: target('Recovery time objective: the longest that a recovery may take, such as 15m.'),
    recoveredAfter: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe('Stage after which the service counts as recovered (default: all stages).'),
    rpo: target('Recovery point objective: the oldest that the last replication may be, such as 5m.'),
    lastSyncFrom: valueFromSchema
      .extend({ manifestRef: lastSyncRefSchema.optional().describe('A field of an object.') })
      .optional()
      .describe(
        'Reads the time of the last replication (RFC 3339) from a cluster object. Required with rpo.',
      ),
  })
  .describe('Recovery objectives. Each run is measured against them.');
export type ObjectivesSpec = z.infer<typeof objectivesSpecSchema>;

const criticalSegmentSchema = z
  .object({
    at: z.string().optional().describe('Position of the action, such as 0/1/2. Absent for a gap.'),
    name: z.string().optional().describe('Name of the action. Absent for a gap.'),
    startTime: z.iso.datetime({ offset: true }).describe('When the segment began.'),
    duration: z.string().describe('Length of the segment.'),
  })
  .describe('An action on the critical path, or a gap between two.');

export const objectivesStatusSchema = z
  .object({
    rto: z
      .object({
        target: z.string().describe("The plan's rto when the run started."),
        recoveredAfter: z.string().optional().describe('The stage that stops the clock (default: all).'),
        healthChecks: z
          .array(z.string())
          .max(2000)
          .optional()
          .describe(
            'Positions of the actions that only read a target. A run that skips one has no recovery time.',
          ),
        startTime: time('When the clock started.'),
        deadline: time('When the target is reached.'),
        recoveredAt: time('When the clock stopped.'),
        measured: z.string().optional().describe('Recovery time. Absent until the service has recovered.'),
        waitingForPeople: z
          .string()
          .optional()
          .describe('Part of that time spent in pauses, waiting failures and approvals.'),
        state: z
          .string()
          .describe('OnTrack, AtRisk, Met, Missed, or NotMeasured if nothing shows a recovery.'),
      })
      .optional()
      .describe('Recovery time against the objective.'),
    rpo: z
      .object({
        target: z.string().optional().describe('The rpo of the plan or application when the run started.'),
        measured: z.string().optional().describe('Age of the last replication when the run started.'),
        state: z.string().describe('Met, Missed, Unknown, or Measured if there is no target.'),
        message: z.string().optional().describe('Why the age is unknown.'),
        stage: z.string().optional().describe('In a move: the stage whose outputs lastSync give the age.'),
      })
      .optional()
      .describe('Replication lag against the objective.'),
    criticalPath: z
      .array(criticalSegmentSchema)
      .max(MAX_CRITICAL_SEGMENTS)
      .optional()
      .describe('The 50 longest segments of the recovery time, in time order.'),
  })
  .describe("The run measured against the plan's recovery objectives.");
export type ObjectivesStatus = z.infer<typeof objectivesStatusSchema>;
export type RpoStatus = NonNullable<ObjectivesStatus['rpo']>;

/** Fields of a row in a plan's history. */
export const measuredRecordFields = {
  runMode: z.string().optional().describe('Execute: its runMode, if set.'),
  measured: z.string().optional().describe('Recovery time, if the plan has an rto and the run recovered.'),
};
