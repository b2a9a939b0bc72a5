/** A relative path without a `..` segment. CRD patterns have no lookahead, so the other segments are spelled out. */
const SEGMENT = String.raw`(\.|\.?[^/\\.][^/\\]*|\.\.[^/\\]+)`;
export const WORKDIR_PATTERN = new RegExp(`^${SEGMENT}(/${SEGMENT})*/?$`);

/** Removes `.` segments and a trailing slash, so that `./envs/prod/` is `envs/prod`, and the root is empty. */
export const normalizeWorkdir = (workdir = ''): string =>
  workdir
    .split('/')
    .filter((name) => name !== '' && name !== '.')
    .join('/');
