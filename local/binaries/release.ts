/** Downloads a binary from its release. Nothing is downloaded without a digest to verify it against. */
import { Readable, type Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';
import {
  checkDigest,
  DownloadError,
  type Downloader,
  type FetchOptions,
  findListedDigest,
  withoutCredentials,
} from '../../runtime/download.js';
import { unzipEntry } from '../../runtime/zip.js';
import type { ReleaseAsset } from './assets.js';
import type { DownloadSettings } from './download-settings.js';

export interface ReleaseSource extends DownloadSettings {
  downloader: Downloader;
  notify: (message: string) => void;
}

const MIRROR_FIX = 'set DROVER_DOWNLOAD_MIRROR to a mirror that has the file';
const DIGEST_FIX = 'list its SHA-256 in a file and set DROVER_DOWNLOAD_CHECKSUMS to that file';
const FIXES: Readonly<Record<DownloadError['kind'], string>> = {
  unreachable: `check the network, HTTPS_PROXY and NODE_EXTRA_CA_CERTS, or ${MIRROR_FIX}`,
  interrupted: `check the network and try again, or ${MIRROR_FIX}`,
  'rate-limited': `try again later, or ${MIRROR_FIX}`,
  refused: `check your access to that server, or ${MIRROR_FIX}`,
  'not-found': MIRROR_FIX,
};

/** @throws Error with the cause and the fix */
export async function downloadRelease(
  asset: ReleaseAsset,
  source: ReleaseSource,
  onBytes?: FetchOptions['onBytes'],
): Promise<Buffer> {
  const location = `${asset.folder}/${asset.file}`;
  try {
    const digest = await findDigest(asset, source);
    const content = await fetchFrom(source, location, { onBytes });
    checkDigest(content, digest, withoutCredentials(resolveUrl(source, location)));
    return await unpack(content, asset);
  } catch (error) {
    if (!(error instanceof DownloadError)) throw error;
    throw new Error(`${error.message}; ${FIXES[error.kind]}`, { cause: error });
  }
}

const resolveUrl = ({ mirror }: DownloadSettings, location: string): string =>
  mirror === undefined ? `https://${location}` : `${mirror}/${location}`;

function fetchFrom(source: ReleaseSource, location: string, options: FetchOptions = {}): Promise<Buffer> {
  const onRetry = (cause: string): void => source.notify(`${cause}; retrying`);
  return source.downloader.fetch(resolveUrl(source, location), { ...options, onRetry });
}

/** GitHub's API is last, because it limits anonymous calls and has no digests for older uploads. */
async function findDigest(asset: ReleaseAsset, source: ReleaseSource): Promise<string> {
  const own = findListedDigest(source.checksums ?? '', asset.file);
  if (own !== undefined) {
    const replaced = asset.sha256 === undefined ? 'published' : 'pinned';
    source.notify(
      `${asset.file} is verified against DROVER_DOWNLOAD_CHECKSUMS instead of its ${replaced} digest`,
    );
    return own;
  }
  const digest =
    asset.sha256 ?? (await readChecksumFile(asset, source)) ?? (await readGithubDigest(asset, source));
  if (digest !== undefined) return digest;
  const places = [asset.checksums, asset.api].filter((place) => place !== undefined).join(' or ');
  throw new Error(
    `${asset.file} cannot be verified, because no SHA-256 for it was found in ${places}; ${DIGEST_FIX}`,
  );
}

async function readChecksumFile(
  { folder, file, checksums }: ReleaseAsset,
  source: ReleaseSource,
): Promise<string | undefined> {
  if (checksums === undefined) return undefined;
  try {
    const text = (await fetchFrom(source, `${folder}/${checksums}`)).toString().trim();
    // Kubernetes publishes each digest alone, without a file name.
    return /^[\da-f]{64}$/i.test(text) ? text : findListedDigest(text, file);
  } catch (error) {
    if (!(error instanceof DownloadError) || error.kind !== 'not-found') throw error;
    source.notify(error.message);
    return undefined;
  }
}

async function readGithubDigest(
  { api, file }: ReleaseAsset,
  source: ReleaseSource,
): Promise<string | undefined> {
  if (api === undefined) return undefined;
  try {
    const body = await fetchFrom(source, api, { token: source.githubToken });
    const release = JSON.parse(body.toString()) as { assets?: { name: string; digest?: string | null }[] };
    return /^sha256:(.+)$/.exec(release.assets?.find(({ name }) => name === file)?.digest ?? '')?.[1];
  } catch (error) {
    const why = error instanceof DownloadError ? error.message : `${api} did not return a release`;
    const fix = source.mirror === undefined ? 'set GITHUB_TOKEN to a valid token' : 'check the mirror';
    throw new Error(`${file} cannot be verified, because ${why}; try again later, ${fix}, or ${DIGEST_FIX}`, {
      cause: error,
    });
  }
}

async function unpack(content: Buffer, { file, inside }: ReleaseAsset): Promise<Buffer> {
  if (inside === undefined) return content;
  const binary = file.endsWith('.zip')
    ? unzipEntry(content, (name) => name === inside)
    : await untarEntry(content, inside);
  if (binary === undefined) throw new Error(`${file} does not contain ${inside}`);
  return binary;
}

async function untarEntry(archive: Buffer, path: string): Promise<Buffer | undefined> {
  const entries = extract();
  // An error destroys `entries`, so the loop below throws it.
  pipeline(Readable.from(archive), createGunzip(), entries as unknown as Writable).catch(() => undefined);
  let content: Buffer | undefined;
  for await (const entry of entries) {
    if (entry.header.name.replace(/^\.\//, '') === path) content = await buffer(entry);
    else entry.resume();
  }
  return content;
}
