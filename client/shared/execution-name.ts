import { shorten } from '../../api/plan/naming.js';
import { nameSuffix } from './name-suffix.js';

/** Leaves space for the suffixes of Jobs and other objects that are named after the execution. */
const MAX_HEAD = 40;

/** Generates a readable name: `<plan>-x7k2p` or `<plan>-revert-x7k2p`. */
export function executionName(planName: string, operation: 'Execute' | 'Revert'): string {
  const head =
    operation === 'Revert' ? `${shorten(planName, MAX_HEAD - 7)}-revert` : shorten(planName, MAX_HEAD);
  return `${head}-${nameSuffix()}`;
}
