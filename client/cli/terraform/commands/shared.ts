import type { Command } from 'commander';

/** Options of a command that asks `drover-server`. */
export const addServerOptions = (command: Command): Command =>
  command
    .option(
      '--server <url>',
      'address of drover-server (also: DROVER_IAC_SERVER_URL; default: that of the data dir, else of ConfigMap drover-system/drover-server)',
    )
    .option('--server-ca <file>', 'certificates to trust for it')
    .option(
      '--account <[namespace/]name>',
      'ServiceAccount whose token is shown to it (also: DROVER_TF_ACCOUNT; default in the embedded default: its own)',
    )
    .option('--token-file <file>', 'file of a token of audience drover-server, in place of an account');
