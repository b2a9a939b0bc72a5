import { z } from 'zod';
import { duration, time } from '../../core/schema.js';
import { parameterSchema } from './common.js';
import { assumeDownSchema, outageForecastSchema } from './outage.js';
import { actionFindingSchema } from './preflight.js';
import { coverageSchema, protectsSchema } from './coverage.js';

/** Maximum number of findings in a plan's status (O5.1). */
export const MAX_READINESS_FINDINGS = 20;

export const readinessSpecSchema = z
  .object({
    interval: duration('Time between checks, at least 5m (default 30m).').optional(),
    maxDrillAge: duration('Warn if no fenced drill has succeeded for this long, such as 720h.').optional(),
    params: z
      .array(parameterSchema)
      .max(1000)
      .optional()
      .describe("Parameters for the checks, in place of an execution's."),
    assumeDown: assumeDownSchema
      .optional()
      .describe(
        'Hosts, kubeconfig Secrets and sites without which an Emergency run must still recover in time.',
      ),
    protects: protectsSchema.optional(),
    gate: z
      .boolean()
      .optional()
      .describe(
        'Whether a Planned run is refused for a step that is sure to fail, a gap in coverage or data older than the RPO (default true).',
      ),
  })
  .describe(
    'Checks regularly whether the plan would work now. An empty object enables the checks, but gate: false alone does not.',
  );
export type ReadinessSpec = z.infer<typeof readinessSpecSchema>;

export const readinessCheckSchema = z
  .object({
    name: z
      .string()
      .describe(
        'PlanValid, ActionsAccepted, SurvivesOutage, NestedPlansReady, NewestDrill, DrillRecent, DrillCurrent, DrillWithinRTO, DataWithinRPO, OldStepsDone, WorkloadsCovered or EmergencyReady.',
      ),
    status: z.enum(['True', 'False', 'Unknown']).describe('True, False or Unknown.'),
    required: z.boolean().describe('Whether RecoveryReady is False when this check is.'),
    message: z.string().describe('Human-readable details.'),
  })
  .describe('Result of one check.');
export type ReadinessCheck = z.infer<typeof readinessCheckSchema>;

const stepCountsSchema = z
  .object({
    passed: z.int().min(0).describe('Steps that passed their checks.'),
    failed: z.int().min(0).describe('Steps that failed a check, also one that only warns.'),
    notChecked: z.int().min(0).describe('Steps that only a run can check in full.'),
  })
  .describe('The steps of the plan by the result of their checks.');
export type StepCounts = z.infer<typeof stepCountsSchema>;

export const readinessStatusSchema = z
  .object({
    evaluatedAt: time('When the checks last ran.'),
    checks: z.array(readinessCheckSchema).max(20).optional().describe('The configured checks.'),
    steps: stepCountsSchema.optional(),
    findings: z
      .array(actionFindingSchema)
      .max(MAX_READINESS_FINDINGS)
      .optional()
      .describe('The first 20 findings of the preflight: problems, then warnings.'),
    outage: outageForecastSchema.optional(),
    coverage: coverageSchema.optional(),
    inputDigest: z
      .string()
      .optional()
      .describe('Digest of the plan, workflows, policies and drills that were checked.'),
    request: z.string().optional().describe('The check-readiness annotation that this result answers.'),
  })
  .describe('Result of the latest readiness evaluation.');
export type ReadinessStatus = z.infer<typeof readinessStatusSchema>;
