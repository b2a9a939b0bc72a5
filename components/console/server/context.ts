import type { Transport } from '../../../kube/transport.js';
import type { SignInMethod } from '../protocol.js';
import type { Credential, Session, Sessions } from './auth/sessions.js';
import type { KindCatalog } from './cluster/kinds.js';
import type { Redemption } from './sign-in-link.js';
import type { StateServerResolver } from './terraform/access.js';

export type ConsoleLog = Record<'info' | 'warn', (fields: object, message: string) => void>;

/** What all requests share. */
export interface ConsoleContext {
  /** The address that users open. */
  url: URL;
  clusterName: string;
  defaultNamespace: string | undefined;
  /** Where a user who may not list across namespaces may have access. */
  planNamespaces: readonly string[];
  /** The namespace in which Drover is installed. */
  systemNamespace: string;
  methods: readonly SignInMethod[];
  sessions: Sessions;
  redeemCode: (code: string) => Redemption;
  /** The only way to the API server, so every request carries a user's credential (O10.1). */
  connect: (credential: Credential) => Transport;
  kinds: KindCatalog;
  flowGroups: readonly string[];
  temporalUiUrl: string | undefined;
  stateServer: StateServerResolver | undefined;
  log: ConsoleLog;
  now: () => number;
}

/** A signed-in user's request. */
export interface UserContext extends ConsoleContext {
  session: Session;
  api: Transport;
}
