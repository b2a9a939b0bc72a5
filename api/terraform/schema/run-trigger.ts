import { z } from 'zod';
import type { KubernetesObject } from '../../core/schema.js';
import { objectName } from './common.js';
import type { readyStatusSchema } from './run-task.js';

export const runTriggerSpecSchema = z
  .object({
    source: z
      .object({
        name: objectName('Name of the Workspace.'),
        namespace: objectName("Namespace of the Workspace (default: the trigger's namespace).").optional(),
      })
      .describe('The workspace whose runs fire the trigger.'),
    target: z
      .object({ name: objectName("Name of the Workspace, in the trigger's namespace.") })
      .describe('The workspace in which a run is started.'),
    enabled: z.boolean().optional().describe('Whether the trigger fires (default true).'),
    triggerCondition: z
      .enum(['apply_success'])
      .optional()
      .describe('When the trigger fires: apply_success (default), after a successful apply.'),
  })
  .describe('Starts a run of one workspace after a run of another.');
export type RunTriggerSpec = z.infer<typeof runTriggerSpecSchema>;

export type RunTrigger = KubernetesObject<RunTriggerSpec, z.infer<typeof readyStatusSchema>>;
