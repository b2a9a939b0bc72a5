import { executionNamePrefix } from '../../api/plan/execution-name.js';
import { nameSuffix } from './name-suffix.js';

/** Generates a readable name: `<plan>-x7k2p` or `<plan>-revert-x7k2p`. */
export const generateExecutionName = (planName: string, operation: 'Execute' | 'Revert'): string =>
  `${executionNamePrefix(planName, operation)}${nameSuffix()}`;
