/** Downloads an engine once per host, and verifies its checksum and the signature of that checksum (T2.7). */
import { chmod, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../../api/core/errors.js';
import { isObject } from '../../../../api/core/json.js';
import {
  describeVersionOrigin,
  describeVersionRequest,
  EXACT_VERSION,
  pickVersion,
} from '../../../../api/terraform/engine/engine.js';
import type { EngineName, FoundEngine, VersionRequest } from '../../../../api/terraform/engine/engine.js';
import type { EngineDownloads } from '../../../../api/terraform/operation/runner-order.js';
import {
  checkDigest,
  createDownloader,
  type Downloader,
  findListedDigest,
} from '../../../../runtime/download.js';
import { withLock } from '../../../../runtime/file-lock.js';
import { goTarget } from '../../../../runtime/go-target.js';
import { unzipEntry } from '../../../../runtime/zip.js';
import { createPrivateFolder, exists, writeDurably } from '../../../../runtime/terraform/durable-files.js';
import { OperationRefused } from '../../../../shared/terraform/operation/refused.js';
import { findReleaseChannel, type ReleaseChannel } from './releases.js';
import { listSigners } from './signature.js';

export interface DownloadOptions extends EngineDownloads {
  env: NodeJS.ProcessEnv;
  isInterrupted: () => boolean;
  /** Adds a line to the run's log. */
  report: (message: string) => Promise<void>;
}

interface Source extends DownloadOptions {
  channel: ReleaseChannel;
  downloader: Downloader;
}

/** How long to wait for another runner that is downloading the same version. */
const LOCK_TIMEOUT_MS = 900_000;

/** @throws OperationRefused `EngineNotFound` if no release is acceptable, or `EngineDownloadFailed` */
export async function downloadEngine(
  name: EngineName,
  request: VersionRequest,
  options: DownloadOptions,
): Promise<FoundEngine> {
  const downloader = createDownloader(options.env);
  const source = { ...options, downloader, channel: findReleaseChannel(name, options.mirrors[name]) };
  try {
    const version = await resolveVersion(name, request, source);
    const path = join(options.folder, `${name}_${version}`);
    await createPrivateFolder(options.folder);
    await options.report(
      `Downloading ${name} ${version} from ${new URL(source.channel.folderUrl(version)).host}`,
    );
    await withLock(
      join(options.folder, `.${name}_${version}.lock`),
      { timeoutMs: LOCK_TIMEOUT_MS },
      async () => {
        if (await exists(path)) return;
        const partial = join(options.folder, `.${name}_${version}.partial`);
        await writeDurably(partial, await fetchBinary(version, source));
        await chmod(partial, 0o700);
        await rename(partial, path);
      },
    );
    return { name, version, path };
  } catch (error) {
    if (error instanceof OperationRefused) throw error;
    const message = `cannot download ${describeVersionRequest(name, request)}: ${errorMessage(error)}`;
    throw new OperationRefused({ reason: 'EngineDownloadFailed', message });
  } finally {
    await downloader.close();
  }
}

/** An exact version needs no index, so a mirror that serves only such versions needs none. */
async function resolveVersion(name: EngineName, request: VersionRequest, source: Source): Promise<string> {
  const versions = request.exact === undefined ? await listReleases(source) : [request.exact];
  const releases = versions.filter((version) => EXACT_VERSION.test(version)).map((version) => ({ version }));
  const chosen = pickVersion(releases, request);
  if (chosen !== undefined) return chosen.version;
  throw new OperationRefused({
    reason: 'EngineNotFound',
    message: `cannot find ${describeVersionRequest(name, request)} among the supported releases on ${new URL(source.channel.indexUrl).host}; change ${describeVersionOrigin(request)}`,
  });
}

async function listReleases({ channel, downloader }: Source): Promise<string[]> {
  const index: unknown = JSON.parse((await downloader.fetch(channel.indexUrl)).toString());
  return isObject(index) ? channel.parseIndex(index) : [];
}

async function fetchBinary(version: string, source: Source): Promise<Buffer> {
  const { channel, downloader, isInterrupted } = source;
  const { os, arch } = goTarget();
  const file = `${channel.binary}_${version}_${os}_${arch}.zip`;
  // The file's name contains the version, so the signed checksum of another release cannot stand in.
  const digest = findListedDigest(await fetchSignedChecksums(version, source), file);
  if (digest === undefined) throw new Error(`the release's checksums do not list ${file}`);
  const archive = await downloader.fetch(`${channel.folderUrl(version)}/${file}`, {
    onBytes() {
      if (isInterrupted()) throw new Error('the operation was interrupted');
    },
  });
  checkDigest(archive, digest, file);
  const binary = unzipEntry(archive, (entry) => entry === channel.binary);
  if (binary === undefined) throw new Error(`${file} does not contain ${channel.binary}`);
  return binary;
}

async function fetchSignedChecksums(
  version: string,
  { channel, downloader, keysFile, env }: Source,
): Promise<string> {
  const file = `${channel.binary}_${version}_SHA256SUMS`;
  const url = `${channel.folderUrl(version)}/${file}`;
  const data = await downloader.fetch(url);
  const signature = await downloader.fetch(url + channel.signatureSuffix);
  const keys = await (keysFile === undefined ? downloader.fetch(channel.key.url) : readFile(keysFile));
  const signers = await listSigners({ data, signature, keys }, env);
  if (keysFile === undefined ? signers.includes(channel.key.fingerprint) : signers.length > 0)
    return data.toString();
  const trusted =
    keysFile === undefined ? `the vendor's key ${channel.key.fingerprint}` : `a key in ${keysFile}`;
  throw new Error(
    `${file} is not signed by ${trusted}, so the release was not used; check the mirror and --iac-engine-keys`,
  );
}
