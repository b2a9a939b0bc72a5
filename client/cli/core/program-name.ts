import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../runtime/package-root.js';

/** Returns the name that the CLI was invoked by, which prefixes the commands that it suggests. */
export function programName(environment: { env: NodeJS.ProcessEnv; asKubectlPlugin: boolean }): string {
  if (environment.asKubectlPlugin) return 'kubectl dr';
  const { npm_command: command, npm_lifecycle_event: script = '' } = environment.env;
  const startedByNpm = command === 'exec' || script.startsWith('demo');
  // Anywhere else, npx could download the unrelated package that has this name on the public registry.
  return startedByNpm && isInCheckout() ? 'npx drover' : 'drover';
}

function isInCheckout(): boolean {
  const root = packageRoot();
  return existsSync(join(root, 'tsconfig.build.json')) && `${process.cwd()}/`.startsWith(`${root}/`);
}
