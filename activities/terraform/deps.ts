import type { Logger } from 'pino';
import type { IacServer } from './iac-server.js';

/** Dependencies of the Terraform activities. */
export interface TerraformDeps {
  server: IacServer;
  log: Logger;
  /** The worker's environment. Only PATH and the certificate variables are passed on to git. */
  env: NodeJS.ProcessEnv;
  /** The origin of the web console. If absent, run tasks and notifications have no links. */
  consoleUrl?: string | undefined;
  maxRepositoryMib?: number;
  /** Whether git and Git LFS use the egress proxy. */
  isGitProxied?: boolean;
}
