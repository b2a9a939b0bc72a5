import { nameSuffix } from '../../shared/name-suffix.js';

/** Leaves room for what the bridge adds to it, as of a reconcile run. */
const MAX_HEAD = 40;

/** A readable new name of a run: `<workspace>-x7k2p`. */
export const newRunName = (workspace: string): string =>
  `${workspace.slice(0, MAX_HEAD).replace(/[^a-z0-9]+$/, '')}-${nameSuffix()}`;
