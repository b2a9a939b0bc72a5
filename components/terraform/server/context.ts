import type { Logger } from 'pino';
import type { KeyRing } from '../../../runtime/encryption/key-ring.js';
import type { StateStore } from '../store/state-store.js';
import type { ReviewPerson } from './auth/callers.js';
import type { ProgramAccounts, ReviewPod } from './auth/pods.js';

/** What requests are answered with. */
export interface ServerContext {
  store: StateStore;
  /** Keys of the store, and of tokens. */
  ring: KeyRing;
  reviewPerson: ReviewPerson;
  reviewPod: ReviewPod;
  /** Absent: bridge and worker show tokens of the server. */
  accounts?: ProgramAccounts;
  /** Where tasks reach the public listener; absent: none is called. */
  publicUrl?: string;
  log: Logger;
  /** Default: the time of this machine. */
  now?: () => Date;
}
