/** Finds the Git LFS server of a repository, and the credentials that it may receive (T23.8). */
import { readFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';
import { z } from 'zod';
import { parseJson } from '../../../api/core/json.js';
import { repositoryPath, webOrigin } from '../../../api/terraform/source/git-url.js';
import { fetchFailure } from './download.js';
import type { FetchedCommit } from './git.js';

export const lfsLinkSchema = z.object({
  href: z.string().optional(),
  header: z.record(z.string(), z.string()).nullish(),
});
export type LfsLink = z.infer<typeof lfsLinkSchema>;

export interface LfsRequest {
  url: string;
  headers: Record<string, string>;
}

/** @throws OperationRefused `FetchFailed` @throws NotFetched if a retry may help */
export async function findLfsEndpoint(from: FetchedCommit): Promise<LfsRequest> {
  const { url, overSsh } = from.repository;
  const configured = await readConfiguredUrl(from);
  const href = configured ?? `${webOrigin(url)}/${repositoryPath(url)}.git/info/lfs`;
  if (configured !== undefined || url.protocol === 'https') return toLfsRequest({ href }, from);
  const answer = await overSsh(['git-lfs-authenticate', url.path, 'download']).catch((error: unknown) => {
    if (from.repository.credentials?.https === undefined) throw error;
    return '{}';
  });
  const { data: link } = lfsLinkSchema.safeParse(parseJson(answer));
  if (link === undefined) throw fetchFailure(`${url.host} gave no valid answer to git-lfs-authenticate`);
  return toLfsRequest({ ...link, href: link.href || href }, from);
}

async function readConfiguredUrl({
  repository: { git },
  commit,
}: FetchedCommit): Promise<string | undefined> {
  if ((await git(['ls-tree', commit, '.lfsconfig'])) === '') return undefined;
  const lines = (await git(['config', '--no-includes', '-z', '--list', `--blob=${commit}:.lfsconfig`])).split(
    '\0',
  );
  const read = (key: string): string | undefined =>
    lines.findLast((line) => line.startsWith(`${key}\n`))?.slice(key.length + 1);
  return read('lfs.url') ?? read('remote.origin.lfsurl');
}

/**
 * Adds the repository's password only for its own origin, because a commit or a server chooses the URL.
 *
 * @param isAuthenticated whether the link needs no credentials
 * @throws OperationRefused `FetchFailed`
 */
export function toLfsRequest(
  { href = '', header }: LfsLink,
  { repository }: FetchedCommit,
  isAuthenticated = false,
): LfsRequest {
  if (!href.startsWith('https://') || !URL.canParse(href))
    throw fetchFailure('Git LFS is used only over HTTPS');
  const headers = Object.fromEntries(
    Object.entries(header ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const login = repository.credentials?.https;
  if (login !== undefined && !isAuthenticated && new URL(href).origin === webOrigin(repository.url))
    headers.authorization ??= `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
  return { url: href, headers };
}

/** The CAs that git trusts, and the public ones for the object storage behind an LFS server. */
export async function readGitAuthorities(env: NodeJS.ProcessEnv): Promise<string> {
  const files = [
    env.GIT_SSL_CAINFO ?? env.SSL_CERT_FILE ?? '/etc/ssl/certs/ca-certificates.crt',
    env.NODE_EXTRA_CA_CERTS,
  ];
  const texts = await Promise.all(files.map((file = '') => readFile(file, 'utf8').catch(() => '')));
  return [...texts, ...rootCertificates].join('\n');
}
