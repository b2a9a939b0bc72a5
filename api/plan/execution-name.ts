import { shortenDnsLabel } from './naming.js';

/** Leaves space for the suffixes of Jobs and other objects that are named after the execution. */
const MAX_PREFIX_LENGTH = 40;
const REVERT = '-revert';

/** The name of a new execution without its random suffix: `<plan>-` or `<plan>-revert-`. */
export const executionNamePrefix = (planName: string, operation: 'Execute' | 'Revert'): string =>
  operation === 'Revert'
    ? `${shortenDnsLabel(planName, MAX_PREFIX_LENGTH - REVERT.length)}${REVERT}-`
    : `${shortenDnsLabel(planName, MAX_PREFIX_LENGTH)}-`;
