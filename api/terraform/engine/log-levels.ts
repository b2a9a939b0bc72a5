/** The values of `TF_LOG`, in lower case. */
export const ENGINE_LOG_LEVELS = ['error', 'warn', 'info', 'debug', 'trace'] as const;
export type EngineLogLevel = (typeof ENGINE_LOG_LEVELS)[number];
