import { nameSuffix } from '../../shared/name-suffix.js';

/** Leaves space for the suffixes that the bridge adds, for example for a reconcile run. */
const MAX_HEAD = 40;

/** Generates a run name such as `<workspace>-x7k2p`. */
export const newRunName = (workspace: string): string =>
  `${workspace.slice(0, MAX_HEAD).replace(/[^a-z0-9]+$/, '')}-${nameSuffix()}`;
