import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import type { KubernetesObject } from '../../core/schema.js';
import { ENFORCEMENT_LEVELS, httpUrl, keyReference, objectName, TASK_STAGES } from './common.js';

export const runTaskSpecSchema = z
  .object({
    description: z.string().max(1000).optional().describe('Description of what the task checks.'),
    endpointUrl: httpUrl("URL that receives the task's requests."),
    enabled: z.boolean().optional().describe('Whether the task is called (default true).'),
    payloadFormat: z
      .enum(['standard', 'iac_platform'])
      .optional()
      .describe(
        'standard (default), or iac_platform, which adds the objects task and workspace and prefixes the signature with sha512=.',
      ),
    hmacKeySecretRef: keyReference(
      'Secret key used to sign requests. If omitted, they are not signed.',
    ).optional(),
    serviceAccountName: objectName('Service account that reads the signing key.').optional(),
    timeoutSeconds: z
      .int()
      .min(60)
      .max(600)
      .optional()
      .describe('Seconds without a callback after which the task times out (default 600).'),
    maxRunSeconds: z
      .int()
      .min(60)
      .max(3600)
      .optional()
      .describe('Maximum total duration of the task, in seconds (default 3600).'),
    isGlobal: z
      .boolean()
      .optional()
      .describe(
        'Whether the task applies to all workspaces in its namespace or, in the global namespace, to all workspaces (default false).',
      ),
    globalStages: z
      .array(z.enum(TASK_STAGES))
      .min(1)
      .max(4)
      .optional()
      .describe('Stages at which a global task is called (default post_plan).'),
    globalEnforcementLevel: z
      .enum(ENFORCEMENT_LEVELS)
      .optional()
      .describe('Enforcement level of a global task (default advisory).'),
    overridable: z
      .boolean()
      .optional()
      .describe('Whether a user may let a run continue although the task did not pass (default false).'),
  })
  .describe('An external service that checks runs and can block them.');
export type RunTaskSpec = z.infer<typeof runTaskSpecSchema>;

/** The status of the CRDs that have conditions but no workflow. */
export const readyStatusSchema = z
  .object({
    observedGeneration: z.int().optional().describe('Generation of the spec that this status reflects.'),
    conditions: conditionsSchema.optional(),
  })
  .describe('Observed state of the object.');

export type RunTask = KubernetesObject<RunTaskSpec, z.infer<typeof readyStatusSchema>>;
