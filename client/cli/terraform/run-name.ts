import { nameSuffix } from '../../shared/name-suffix.js';

/** Leaves space for the suffixes that the bridge adds, for example for a reconcile run. */
const MAX_PREFIX_LENGTH = 40;

/** Generates a run name such as `<workspace>-x7k2p`. */
export const generateTfRunName = (workspace: string): string =>
  `${workspace.slice(0, MAX_PREFIX_LENGTH).replace(/[^a-z0-9]+$/, '')}-${nameSuffix()}`;
