import { shorten } from '../../api/plan/naming.js';
import { nameSuffix } from './name-suffix.js';

/** Leaves room for the suffixes of Jobs and other objects that carry the name. */
const MAX_HEAD = 40;

/** A readable new name: `<plan>-x7k2p`, `<plan>-revert-x7k2p`. */
export function executionName(planName: string, operation: 'Execute' | 'Revert'): string {
  const head =
    operation === 'Revert' ? `${shorten(planName, MAX_HEAD - 7)}-revert` : shorten(planName, MAX_HEAD);
  return `${head}-${nameSuffix()}`;
}
