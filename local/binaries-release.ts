import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { checkDigest, type Downloader } from '../runtime/download.js';
import { versions } from './versions.js';
import { unzipEntry } from '../runtime/zip.js';
import type { GoTarget } from '../runtime/go-target.js';

/** Where official releases are published. */
export interface ReleaseSources {
  kubernetes: string;
  helm: string;
  github: string;
  githubApi: string;
}

export const officialSources: ReleaseSources = {
  kubernetes: 'https://dl.k8s.io',
  helm: 'https://get.helm.sh',
  github: 'https://github.com',
  githubApi: 'https://api.github.com',
};

/** Downloads one binary. */
export type BinaryFetcher = (onBytes: (received: number) => void) => Promise<Buffer>;

/**
 * Downloads a Kubernetes binary from the release bucket and verifies it against the published digest.
 *
 * @returns undefined if none is published (the server binaries exist only for Linux)
 */
export function kubernetesRelease(
  downloader: Downloader,
  program: string,
  target: GoTarget,
  sources: ReleaseSources = officialSources,
): BinaryFetcher | undefined {
  if (target.os !== 'linux' && program !== 'kubectl') return undefined;
  const url = `${sources.kubernetes}/release/v${versions.kubernetes}/bin/${target.os}/${target.arch}/${program}`;
  return async (onBytes) => {
    const digest = (await downloader.fetch(`${url}.sha256`)).toString('utf8').trim().split(/\s/)[0] ?? '';
    const content = await downloader.fetch(url, { onBytes });
    checkDigest(content, digest, url);
    return content;
  };
}

/** Downloads Helm's release archive and verifies it against the published digest. */
export function helmRelease(
  downloader: Downloader,
  { os, arch }: GoTarget,
  sources: ReleaseSources = officialSources,
): BinaryFetcher {
  const file = `helm-v${versions.helm}-${os}-${arch}.tar.gz`;
  return async (onBytes) => {
    const url = `${sources.helm}/${file}`;
    const digest = (await downloader.fetch(`${url}.sha256sum`)).toString('utf8').trim().split(/\s/)[0] ?? '';
    const content = await downloader.fetch(url, { onBytes });
    checkDigest(content, digest, url);
    return extract(content, file, `${os}-${arch}/helm`);
  };
}

/** A file attached to a GitHub release. */
export interface GithubAsset {
  repository: string;
  tag: string;
  file: string;
  /** The path of the binary in the archive, if the file is an archive. */
  inside?: string;
}

/** Returns the release asset that contains a binary for a platform. */
export function githubAsset(
  program: 'etcd' | 'kwok' | 'promtool' | 'rclone' | 'temporal' | 'tofu',
  target: GoTarget,
): GithubAsset {
  const { os, arch } = target;
  switch (program) {
    case 'etcd': {
      const folder = `etcd-v${versions.etcd}-${os}-${arch}`;
      return {
        repository: 'etcd-io/etcd',
        tag: `v${versions.etcd}`,
        file: `${folder}.${os === 'linux' ? 'tar.gz' : 'zip'}`,
        inside: `${folder}/etcd`,
      };
    }
    case 'kwok':
      return { repository: 'kubernetes-sigs/kwok', tag: `v${versions.kwok}`, file: `kwok-${os}-${arch}` };
    case 'promtool': {
      const folder = `prometheus-${versions.prometheus}.${os}-${arch}`;
      return {
        repository: 'prometheus/prometheus',
        tag: `v${versions.prometheus}`,
        file: `${folder}.tar.gz`,
        inside: `${folder}/promtool`,
      };
    }
    case 'temporal':
      return {
        repository: 'temporalio/cli',
        tag: `v${versions.temporal}`,
        file: `temporal_cli_${versions.temporal}_${os}_${arch}.tar.gz`,
        inside: 'temporal',
      };
    case 'rclone': {
      const folder = `rclone-v${versions.rclone}-${os === 'darwin' ? 'osx' : os}-${arch}`;
      return {
        repository: 'rclone/rclone',
        tag: `v${versions.rclone}`,
        file: `${folder}.zip`,
        inside: `${folder}/rclone`,
      };
    }
    case 'tofu':
      return {
        repository: 'opentofu/opentofu',
        tag: `v${versions.opentofu}`,
        file: `tofu_${versions.opentofu}_${os}_${arch}.tar.gz`,
        inside: 'tofu',
      };
  }
}

/** Downloads a binary from a GitHub release and verifies it against the digest that GitHub computed on upload. */
export function githubRelease(
  downloader: Downloader,
  asset: GithubAsset,
  sources: ReleaseSources = officialSources,
): BinaryFetcher {
  return async (onBytes) => {
    const api = `${sources.githubApi}/repos/${asset.repository}/releases/tags/${asset.tag}`;
    const release = JSON.parse((await downloader.fetch(api)).toString('utf8')) as {
      assets?: { name: string; digest?: string | null }[];
    };
    const digest = release.assets?.find((a) => a.name === asset.file)?.digest;
    if (!digest?.startsWith('sha256:')) {
      throw new Error(`${api} publishes no SHA-256 for ${asset.file}; the download cannot be verified`);
    }
    const url = `${sources.github}/${asset.repository}/releases/download/${asset.tag}/${asset.file}`;
    const content = await downloader.fetch(url, { onBytes });
    checkDigest(content, digest.slice('sha256:'.length), url);
    return asset.inside === undefined ? content : extract(content, asset.file, asset.inside);
  };
}

async function extract(archive: Buffer, file: string, inside: string): Promise<Buffer> {
  if (file.endsWith('.zip')) {
    const program = unzipEntry(archive, (name) => name === inside);
    if (program === undefined) throw new Error(`${file} does not contain ${inside}`);
    return program;
  }
  const folder = await mkdtemp(join(tmpdir(), 'drover-'));
  try {
    const path = join(folder, file);
    await writeFile(path, archive);
    await promisify(execFile)('tar', ['-xf', path, '-C', folder, inside]);
    return await readFile(join(folder, inside));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
