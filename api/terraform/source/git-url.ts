/** Parses the URLs of git repositories (T23.1). */

/** A repository's address. `path` has no leading slash, and keeps its `.git` suffix. */
export type GitUrl =
  | { protocol: 'https'; host: string; port: number; path: string; origin: string }
  | { protocol: 'ssh'; host: string; port: number; path: string; user: string | undefined };

/** Neither a user nor a host may start with `-`, because ssh would read it as an option. */
const USER = String.raw`(\w[\w.+-]*)`;
const HOST = String.raw`([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])`;
const SSH_URL = new RegExp(String.raw`^ssh://(?:${USER}@)?${HOST}(?::(\d{1,5}))?/(\S+)$`);
/** The short form, `git@host:path`. */
const SCP_URL = new RegExp(String.raw`^(?:${USER}@)?${HOST}:()(?!//|[:-])/?(\S+)$`);

/** Returns undefined unless the text is an SSH URL, or an https URL without a password. */
export function parseGitUrl(text: string): GitUrl | undefined {
  const [, user, host, port, path] = SSH_URL.exec(text) ?? SCP_URL.exec(text) ?? [];
  if (host !== undefined && path !== undefined)
    return { protocol: 'ssh', user, host: normalizeHost(host), port: Number(port || 22), path };
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'https:' || url.password !== '') return undefined;
  return {
    protocol: 'https',
    host: normalizeHost(url.hostname),
    port: Number(url.port || 443),
    path: url.pathname.slice(1),
    origin: url.origin,
  };
}

const normalizeHost = (host: string): string => host.toLowerCase().replace(/^\[|\]$/g, '');

/** Returns the repository's name on its host, such as `team/infra`. */
export const repositoryPath = ({ path }: GitUrl): string => path.replace(/(\.git)?\/?$/, '');

/** Returns the origin of the host's web server. An SSH URL does not name it, so the default port is assumed. */
export const webOrigin = (url: GitUrl): string =>
  url.protocol === 'https' ? url.origin : `https://${url.host.includes(':') ? `[${url.host}]` : url.host}`;

/** Whether two URLs name the same repository, by whichever protocol. Providers ignore the case of names. */
export function isSameRepository(one: string, other: string): boolean {
  const [first, second] = [one, other].map((text) => {
    const url = parseGitUrl(text);
    return url && `${url.host}/${repositoryPath(url).toLowerCase()}`;
  });
  return first !== undefined && first === second;
}

/** Returns the branch that `configuration.git.ref` names, if it names one. */
export const toBranchName = (ref: string): string => ref.replace(/^refs\/heads\//, '');
