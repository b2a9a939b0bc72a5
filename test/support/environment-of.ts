import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';

const RELATIVE_IMPORT = /^(?:import|export) (?!type )[^;]*?from '(\.[^']*)\.js';/gm;

/** Whether a test file imports `servers.ts`, directly or through other files in `test/`. Only such files get a stack. */
export function usesPlanStack(testFile: string): boolean {
  const reached = new Set([testFile]);
  for (const file of reached) {
    for (const [, path] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT)) {
      const imported = resolve(dirname(file), `${path}.ts`);
      if (imported.startsWith(resolve('test') + sep) && existsSync(imported)) reached.add(imported);
    }
  }
  return reached.has(resolve('test/support/servers.ts'));
}
