/** The settings of a pod that Drover builds: that of a Terraform operation, or of a script. */
import { z } from 'zod';

const MAX_ENTRIES = 100;
const textMap = (description: string) => z.record(z.string(), z.string()).optional().describe(description);

const tolerationSchema = z.object({
  key: z.string().max(317).optional().describe('Key of the taint. If omitted, operator must be Exists.'),
  operator: z.enum(['Equal', 'Exists']).optional().describe('How the value is compared (default Equal).'),
  value: z.string().max(63).optional().describe('Value of the taint.'),
  effect: z
    .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
    .optional()
    .describe('Effect of the taint (default: every effect).'),
  tolerationSeconds: z.int().optional().describe('How long the pod stays on a node with a NoExecute taint.'),
});

/** The fields that label and schedule the pod. */
export const jobPodFields = {
  labels: textMap('Labels of the Job and its pod.'),
  annotations: textMap('Annotations of the Job and its pod.'),
  nodeSelector: textMap('Labels that the node must have.'),
  tolerations: z
    .array(tolerationSchema)
    .max(MAX_ENTRIES)
    .optional()
    .describe('Taints that the pod tolerates.'),
} as const;
