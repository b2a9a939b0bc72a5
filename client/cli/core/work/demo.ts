import { join } from 'node:path';
import { packageRoot } from '../../../../runtime/package-root.js';
import { usageError } from '../cli-error.js';
import type { CommandContext, GlobalOptions } from '../context.js';
import type { DemoRequest, DemoSystem } from '../demo-request.js';
import { runAttached } from '../run-attached.js';

export interface DemoFlags {
  keep?: boolean;
  down?: boolean;
}

/** Global options that select a cluster or a Temporal, which a demo never uses. */
const UNSUPPORTED: Partial<Record<keyof GlobalOptions, string>> = {
  kubeconfig: '--kubeconfig',
  context: '--context',
  useCurrentCluster: '--use-current-cluster',
  namespace: '--namespace',
  temporal: '--temporal',
  encryptionKeys: '--encryption-keys',
};

/** Runs the demo in a separate process, which keeps its code out of the CLI bundle. */
export function startDemo(context: CommandContext, system: DemoSystem, flags: DemoFlags): Promise<number> {
  const { options, environment, program } = context;
  for (const [name, flag] of Object.entries(UNSUPPORTED)) {
    if (options[name as keyof GlobalOptions] !== undefined)
      throw usageError(
        `${flag} is not supported because a demo runs in its own local environment; remove the flag`,
      );
  }
  const request: DemoRequest = {
    system,
    program,
    dataDir: options.dataDir,
    keep: flags.keep === true,
    down: flags.down === true,
  };
  const main = join(packageRoot(), 'dist', 'programs', 'demo.js');
  const env = { ...environment.env, ...(options.color === false && { NO_COLOR: '1' }) };
  return runAttached(process.execPath, ['--enable-source-maps', main, JSON.stringify(request)], env);
}
