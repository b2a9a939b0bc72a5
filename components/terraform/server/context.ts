import type { Logger } from 'pino';
import type { KeyRing } from '../../../runtime/encryption/key-ring.js';
import type { StateStore } from '../store/state-store.js';
import type { ReviewPerson } from './auth/callers.js';
import type { ProgramAccounts, ReviewPod } from './auth/pods.js';

/** The dependencies of the request handlers. */
export interface ServerContext {
  store: StateStore;
  /** The keys that encrypt the store and sign tokens. */
  ring: KeyRing;
  reviewPerson: ReviewPerson;
  reviewPod: ReviewPod;
  /** If unset, the bridge and the worker authenticate with tokens issued by this server. */
  accounts?: ProgramAccounts;
  /** The URL at which run tasks reach the public listener. If unset, no run tasks are called. */
  publicUrl?: string;
  log: Logger;
  /** Defaults to the system clock. */
  now?: () => Date;
}
