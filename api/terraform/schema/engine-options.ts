/** The fields with which a workspace runs an existing repository unchanged (T19). */
import { z } from 'zod';
import { ENGINE_LOG_LEVELS } from '../engine/log-levels.js';

export const logLevelField = (text: string) => z.enum(ENGINE_LOG_LEVELS).optional().describe(text);

export const engineOptionFields = {
  overrideBackend: z
    .boolean()
    .optional()
    .describe(
      "Whether to ignore the configuration's backend or cloud block and keep the state in Drover (default false). An apply on an empty state must then be acknowledged.",
    ),
  varFiles: z
    .array(z.string().min(1).max(1024))
    .max(50)
    .optional()
    .describe(
      'Variable files in the configuration, relative to workdir. Later files override earlier ones, and variables override all files.',
    ),
  terraformWorkspace: z
    .string()
    .regex(/^[A-Za-z0-9_][A-Za-z0-9_.-]*$/, 'must consist of letters, digits, _, - and ., such as prod')
    .max(128)
    .optional()
    .describe('The value of terraform.workspace (default: default). It does not select another state.'),
  parallelism: z
    .int()
    .min(1)
    .max(256)
    .optional()
    .describe('Maximum number of concurrent resource operations in a plan or apply (default 10).'),
  logLevel: logLevelField(
    "Level of the engine's diagnostic log, as in TF_LOG (default: off). Providers may write credentials to this log.",
  ),
} as const;
