/** Reads `.terraformignore` (T23.4). */
import { compileGlobs } from './glob.js';

export const IGNORE_FILE = '.terraformignore';

/**
 * Returns whether a file is ignored. The syntax is that of `.gitignore`. Unlike there, `!` can include a file below an
 * excluded directory, which monorepos rely on to exclude everything but a few directories.
 */
export function parseIgnoreFile(text: string): (path: string) => boolean {
  const lines = text.split('\n').map((line) => line.trim());
  return compileGlobs(lines.filter((line) => !/^(#|!?$)/.test(line)).map(toRootPattern));
}

function toRootPattern(line: string): string {
  const negation = line.startsWith('!') ? '!' : '';
  const pattern = line.slice(negation.length);
  const anyDepth = pattern.slice(0, -1).includes('/') ? '' : '**/';
  // A trailing slash matches only directories, so a file must have at least one more segment.
  return `${negation}${anyDepth}${pattern}${pattern.endsWith('/') ? '*' : ''}`;
}
