import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';

const RELATIVE_IMPORT = /^(?:import|export) (?!type )[^;]*?from '(\.[^']*)\.js';/gm;

/** The modules that give a file an environment which outlives it, in the order in which such files run. */
export const SHARED_ENVIRONMENTS = [
  { name: 'placement', module: 'test/placement/support/shared-environment.ts' },
  { name: 'migration', module: 'test/migration/support/shared-environment.ts' },
  { name: 'plans', module: 'test/support/servers.ts' },
] as const;

export type EnvironmentName = (typeof SHARED_ENVIRONMENTS)[number]['name'];

/** The first shared environment whose module a test file imports, directly or through other files in `test/`. */
export function environmentOf(testFile: string): EnvironmentName | undefined {
  const reached = new Set([testFile]);
  for (const file of reached) {
    for (const [, path] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT)) {
      const imported = resolve(dirname(file), `${path}.ts`);
      if (imported.startsWith(resolve('test') + sep) && existsSync(imported)) reached.add(imported);
    }
  }
  return SHARED_ENVIRONMENTS.find(({ module }) => reached.has(resolve(module)))?.name;
}
