import type { Command } from 'commander';

/** Adds the options shared by commands that call `drover-server`. */
export const addServerOptions = (command: Command): Command =>
  command
    .option(
      '--server <url>',
      'address of drover-server (also: DROVER_IAC_SERVER_URL; default: from the data dir, otherwise from ConfigMap drover-system/drover-server)',
    )
    .option('--server-ca <file>', 'CA certificates used to verify drover-server')
    .option(
      '--account <[namespace/]name>',
      'ServiceAccount to authenticate as (also: DROVER_TF_ACCOUNT; the local environment has a default)',
    )
    .option(
      '--token-file <file>',
      'file containing a token with audience drover-server, used instead of --account',
    );
