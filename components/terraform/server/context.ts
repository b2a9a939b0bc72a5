import type { Logger } from 'pino';
import type { Keyring } from '../../../runtime/encryption/keyring.js';
import type { StateStore } from '../store/state-store.js';
import type { ReviewUser } from './auth/callers.js';
import type { ComponentAccounts, ReviewPod } from './auth/pods.js';

/** The dependencies of the request handlers. */
export interface ServerContext {
  store: StateStore;
  /** The keys that encrypt the store and sign tokens. */
  keyring: Keyring;
  reviewUser: ReviewUser;
  /** Reviews a token that was issued for the API server. Set only with `--log-api-tokens` (O10.12). */
  reviewApiUser?: ReviewUser;
  reviewPod: ReviewPod;
  /** If unset, the bridge and the worker authenticate with tokens issued by this server. */
  accounts?: ComponentAccounts;
  /** The URL at which run tasks reach the public listener. If unset, no run tasks are called. */
  publicUrl?: string;
  log: Logger;
  /** Defaults to the system clock. */
  now?: () => Date;
}
