import { shortenDnsLabel } from '../../api/plan/naming.js';
import { nameSuffix } from './name-suffix.js';

/** Leaves space for the suffixes of Jobs and other objects that are named after the execution. */
const MAX_PREFIX_LENGTH = 40;

/** Generates a readable name: `<plan>-x7k2p` or `<plan>-revert-x7k2p`. */
export function generateExecutionName(planName: string, operation: 'Execute' | 'Revert'): string {
  const prefix =
    operation === 'Revert'
      ? `${shortenDnsLabel(planName, MAX_PREFIX_LENGTH - 7)}-revert`
      : shortenDnsLabel(planName, MAX_PREFIX_LENGTH);
  return `${prefix}-${nameSuffix()}`;
}
