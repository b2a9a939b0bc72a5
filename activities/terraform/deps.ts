import type { Logger } from 'pino';
import type { IacServer } from './iac-server.js';

/** What activities of Terraform runs are made with. */
export interface TerraformDeps {
  server: IacServer;
  log: Logger;
  /** The worker's own variables: of them PATH and certificates are passed on to git. */
  env: NodeJS.ProcessEnv;
}
