/** The recorded releases. Each is a folder in `releases/`; see docs/operate/compatibility.md. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Release {
  /** The name of its folder. */
  name: string;
  /** The version in its package.json. */
  version: string;
  commit: string;
  folder: string;
}

const RELEASES_FOLDER = fileURLToPath(new URL('releases', import.meta.url));

export const readJson = <T>(...path: string[]): T => JSON.parse(readFileSync(join(...path), 'utf8')) as T;

export const RELEASES: readonly Release[] = readdirSync(RELEASES_FOLDER).map((name) => {
  const folder = join(RELEASES_FOLDER, name);
  return { name, folder, ...readJson<Pick<Release, 'version' | 'commit'>>(folder, 'release.json') };
});

/**
 * The releases that have a file or folder. An early release lacks the samples of features that came later.
 *
 * @throws Error if no release has it, because a test over an empty list would pass without checking anything
 */
export function releasesWith(path: string): Release[] {
  const found = RELEASES.filter(({ folder }) => existsSync(join(folder, path)));
  if (found.length === 0)
    throw new Error(`no release in ${RELEASES_FOLDER} has ${path}; restore it from git`);
  return found;
}
