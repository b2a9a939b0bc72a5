import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { packageRoot } from '../../../../runtime/package-root.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';

/**
 * Runs another Drover component in this terminal, and passes on the global options that the CLI has already consumed.
 */
export async function spawnComponent(
  { options, environment }: CommandContext,
  name: string,
  args: string[],
): Promise<number> {
  const consumed = {
    DROVER_KUBECONFIG: options.kubeconfig,
    DROVER_NAMESPACE: options.namespace,
    DROVER_ENCRYPTION_KEYS: options.encryptionKeys,
    TEMPORAL_ADDRESS: options.temporal,
  };
  const env = {
    ...environment.env,
    ...Object.fromEntries(Object.entries(consumed).filter(([, value]) => value !== undefined)),
  };
  const child = spawn(process.execPath, [join(packageRoot(), 'dist', 'programs', `${name}.js`), ...args], {
    stdio: 'inherit',
    env,
  });
  process.once('SIGTERM', () => child.kill());
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? EXIT.error;
}
