import { isAbsolute, join, relative, sep } from 'node:path';
import { packageRoot } from './package-root.js';

/** The path as a user would type it: relative if it is inside the current directory, otherwise absolute. */
export function displayPath(path: string): string {
  const inside = relative(process.cwd(), path);
  return inside.split(sep)[0] === '..' || isAbsolute(inside) ? path : inside || '.';
}

/**
 * Returns the path of a packaged file, for messages. For example, `deploy/crds` becomes
 * `node_modules/drover/deploy/crds` in a project that depends on Drover, and an absolute path after a global install.
 */
export const shippedPath = (file: string): string => displayPath(join(packageRoot(), file));
