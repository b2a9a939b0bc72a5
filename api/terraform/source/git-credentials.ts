/** The credentials of a repository, and how they reach a runner for the modules on the same host (T23.3). */
import type { Variable } from '../operation/terms.js';

/** At least one of the two is set. */
export interface GitCredentials {
  https?: { username: string; password: string };
  ssh?: { privateKey: string; knownHosts: string };
}

/** The credentials with the URL of the repository that they belong to. */
export interface RepositoryAccess {
  url: string;
  credentials: GitCredentials;
}

const ACCESS_KEY = 'access';

/**
 * Encodes the credentials as entries of the run's variables, which are stored encrypted and are redacted from all
 * output. The engine never receives entries of this type.
 */
export function toGitVariables(access: RepositoryAccess): Variable[] {
  const { https, ssh } = access.credentials;
  const values = { [ACCESS_KEY]: JSON.stringify(access), password: https?.password, key: ssh?.privateKey };
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined ? [] : { key, value, variableType: 'git', valueFormat: 'string', sensitive: true },
  );
}

export function findRepositoryAccess(variables: readonly Variable[]): RepositoryAccess | undefined {
  const found = variables.find(({ variableType, key }) => variableType === 'git' && key === ACCESS_KEY);
  return found && (JSON.parse(found.value) as RepositoryAccess);
}
