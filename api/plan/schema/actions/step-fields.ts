import { z } from 'zod';
import { HOOK_TYPES } from '../../order/hooks.js';
import { duration } from '../../../core/schema.js';
import { retryPolicySchema } from './retry-policy.js';
import { secretKeySchema } from './secret-key.js';
import { siteSchema } from './site.js';
import { targetSchema } from './target.js';
import { riskListField } from '../consent.js';
import { runModeStepFields } from '../drill.js';

const hookCleanupSchema = z
  .object({
    beforeCreate: z
      .boolean()
      .optional()
      .describe(
        'First delete existing objects of the same name, regardless of who created them (default false).',
      ),
    onSuccess: z
      .boolean()
      .optional()
      .describe('Delete the created objects if the action succeeds (default false).'),
    onFailure: z
      .boolean()
      .optional()
      .describe('Delete the created objects if the action fails (default false).'),
  })
  .describe(
    "When to delete the objects of a Job, KubernetesResource or Clusternet action, like Helm's hook-delete-policy.",
  );

/** Maximum number of outputs that one action declares. */
export const MAX_OUTPUTS = 20;

/** The fields common to all action types, other than the name, type and block. */
export const stepFields = {
  timeout: duration(
    'Timeout of one attempt (default 5m; 15s for Notify; 15m for Workloads; none for Plan and Terraform). 0s means no timeout, capped at 30 days.',
  ).optional(),
  totalTimeout: duration('Timeout across all attempts (default none).').optional(),
  retryPolicy: retryPolicySchema.optional().describe('How the action is retried.'),
  dependsOn: z
    .array(z.string().min(1))
    .max(2000)
    .optional()
    .describe(
      'Actions in this workflow that must finish first. If any action names one, the actions form a graph. There, [] starts at once, and an action that omits it and that no other names keeps its place in the list.',
    ),
  when: z.string().max(4096).optional().describe('CEL condition; the action is Skipped when it is false.'),
  outputs: z
    .record(z.string(), z.string().min(1).max(4096))
    .optional()
    .describe(
      `Values for later actions, as up to ${MAX_OUTPUTS} names with a CEL expression over the result: response (HTTP), object or objects (Wait, KubernetesResource), result or resultJson (Job), stdout, stderr, json or exitCode (Exec). Read as outputs.ACTION.values.NAME.`,
    ),
  secrets: z
    .record(z.string(), z.object({ secretKeyRef: secretKeySchema }).describe('A key of a Secret.'))
    .optional()
    .describe(
      'Keys of Secrets by name, for {{ .secrets.NAME }} in http.body, http.headers, exec.stdin and job.script.env. A rollback inherits them.',
    ),
  secretOutputs: z
    .record(z.string(), z.string().min(1).max(4096))
    .optional()
    .describe(
      'Like outputs, but stored in a Secret (HTTP, Exec). Read as {{ .outputs.ACTION.secrets.NAME }} wherever secrets are allowed.',
    ),
  interruptible: z
    .boolean()
    .optional()
    .describe(
      'Whether cancellation stops the running action (default true, except for an Exec that is not idempotent). If false, it may finish within its timeout.',
    ),
  waitReady: z
    .boolean()
    .optional()
    .describe(
      'Subscription: wait until every cluster has applied this exact spec. HelmChart: wait until Clusternet has found the chart. Default false.',
    ),
  target: targetSchema.optional(),
  site: siteSchema.optional(),
  clusterExecutionMode: z
    .string()
    .optional()
    .describe(
      'Subscription with waitReady: Global (default) writes one Subscription for all clusters; PerCluster writes one each, so clusters progress independently.',
    ),
  maxConcurrentClusters: z
    .int()
    .min(1)
    .max(100)
    .optional()
    .describe('PerCluster: clusters processed concurrently (default and maximum 100).'),
  hookType: z
    .string()
    .max(256)
    .optional()
    .describe(
      `Makes the action a hook that runs only in its mode, before or after the regular actions: ${HOOK_TYPES.join(', ')}. Rollback hooks run around a Revert.`,
    ),
  hookCleanup: hookCleanupSchema.optional(),
  accept: riskListField(
    'Risks that the action and its undo may take, such as DeletesData:shop/data-db-0. NoRollback states that it needs no undo, and TargetGivenUp that a revert need not wait for its target.',
  ),
  ...runModeStepFields,
};

export type StepFields = z.infer<z.ZodObject<typeof stepFields>>;
