import { createHash } from 'node:crypto';

/** Number of hexadecimal digits of the digest in a build name. */
const DIGEST_LENGTH = 12;

/**
 * Returns the default name of a worker build.
 *
 * @param bundle the workflow code, which alone determines whether a run can resume on this build
 */
export function defaultBuildName(version: string, bundle: string): string {
  return `${version}-${createHash('sha256').update(bundle).digest('hex').slice(0, DIGEST_LENGTH)}`;
}
