import type { WatchFlags } from '../core/kind-support.js';
import type { InspectFormat } from '../core/output-format.js';

export type InspectVerb = 'get' | 'describe' | 'explain' | 'watch';

/** The command group, which limits the kinds. `all` is the root command. */
export type ScopeName = 'all' | 'tf' | 'placement' | 'migration' | 'flow';

export interface InspectFlags extends Omit<WatchFlags, 'output'> {
  allNamespaces?: boolean;
  selector?: string;
  output?: InspectFormat;
  plan?: string;
  workspace?: string;
  watch?: boolean;
}

/** A command line of `get`, `describe`, `explain` or `watch`. */
export interface InspectRequest {
  scope: ScopeName;
  verb: InspectVerb;
  /** `NAME`, `KIND` or `KIND/NAME`. */
  target: string | undefined;
  /** The second argument of `KIND NAME`. */
  name: string | undefined;
  flags: InspectFlags;
}
