/** Serves the console in the caller's process, for `drover console`. */
import type { KubeConfig } from '../../../kube/client-node.js';
import { createRandomKey } from './auth/cipher.js';
import type { ConsoleLog } from './context.js';
import { serveConsole, type RunningConsole } from './serve.js';
import { createSignInLink } from './sign-in-link.js';
import type { StateServerAccess } from './terraform/access.js';

export interface LocalConsoleOptions {
  kubeConfig: KubeConfig;
  /** 0 selects a free port. */
  port: number;
  /** The namespace that a user who may not list across namespaces starts in. */
  namespace?: string | undefined;
  /** The namespace in which Drover is installed. */
  systemNamespace?: string | undefined;
  flowGroups: readonly string[];
  temporalUiUrl?: string | undefined;
  /** Called whenever a page opens a Terraform plan or log. The page shows the message of its error. */
  stateServer?: (() => Promise<StateServerAccess>) | undefined;
  log: ConsoleLog;
}

export interface LocalConsole extends RunningConsole {
  /** Returns a link that signs a browser in once, within 5 minutes. */
  createLink(path?: string): string;
}

/** @throws Error if the port cannot be bound */
export async function serveLocalConsole(options: LocalConsoleOptions): Promise<LocalConsole> {
  const key = createRandomKey();
  const clusterName = options.kubeConfig.getCurrentContext();
  const server = await serveConsole({ ...options, host: '127.0.0.1', key, methods: ['link'], clusterName });
  return { ...server, createLink: (path) => createSignInLink({ url: server.url, key, path }) };
}
