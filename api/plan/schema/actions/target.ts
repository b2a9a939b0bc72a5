import { z } from 'zod';
import { targetAuthSchema } from './cloud-auth.js';

export const targetSchema = z
  .object({
    kubeconfigSecretRef: z
      .object({
        name: z
          .string()
          .min(1)
          .max(253)
          .describe("Name of the Secret, in the plan's namespace. May be a placeholder."),
        key: z.string().min(1).max(253).optional().describe('Key in the Secret (default "kubeconfig").'),
      })
      .describe(
        'Kubeconfig of the cluster, with inline data only: certificate-authority-data, and a token or a client certificate unless auth is set.',
      ),
    auth: targetAuthSchema.optional(),
  })
  .describe(
    "Remote cluster to act on (Job, Exec, KubernetesResource, Workloads, Wait for an object, HTTP with service). The Secret is read as the action's identity; the cluster is accessed as the kubeconfig's user. A rollback defaults to its action's target.",
  );
/** The remote cluster of an action (not in bcs-drplan-controller). */
export type ActionTarget = z.infer<typeof targetSchema>;
