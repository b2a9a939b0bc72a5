import { DefaultLogger } from '@temporalio/worker';
import type { LogLevel } from '@temporalio/worker';
import type { Logger } from 'pino';

/**
 * Creates a Temporal SDK logger that forwards lines at INFO and above to the process's logger.
 *
 * @param getLogFields derives extra fields from the workflow ID in a line
 */
export function createSdkLogger(
  log: Logger,
  getLogFields: (workflowId: string) => object = () => ({}),
): DefaultLogger {
  const levels: Record<LogLevel, 'trace' | 'debug' | 'info' | 'warn' | 'error'> = {
    TRACE: 'trace',
    DEBUG: 'debug',
    INFO: 'info',
    WARN: 'warn',
    ERROR: 'error',
  };
  return new DefaultLogger('INFO', ({ level, message, meta }) => {
    const { workflowId } = meta ?? {};
    log[levels[level]]({ ...(typeof workflowId === 'string' && getLogFields(workflowId)), ...meta }, message);
  });
}
