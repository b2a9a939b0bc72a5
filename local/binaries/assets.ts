/** Where each binary is published, and how its publisher states its digest. */
import type { GoTarget } from '../../runtime/go-target.js';
import type { ProgramName } from './lookup.js';
import { pinnedDigests, versions } from './versions.js';

/** A published file that is a binary or contains one. Locations are URLs without `https://`. */
export interface ReleaseAsset {
  /** The location of the file and its checksum file. */
  folder: string;
  file: string;
  /** The path of the binary, if the file is an archive. */
  inside?: string;
  /** The digest, if Drover pins it. */
  sha256?: string;
  /** The name of the publisher's checksum file, if there is one. */
  checksums?: string;
  /** The location at which GitHub's API describes the release. */
  api?: string;
}

export function findReleaseAsset(name: ProgramName, target: GoTarget): ReleaseAsset {
  const { os, arch } = target;
  switch (name) {
    case 'kube-apiserver':
    case 'kube-controller-manager':
    case 'kube-scheduler':
      return os === 'linux' ? kubernetesAsset(name, target) : macServerAsset(name, target);
    case 'kubectl':
      return kubernetesAsset(name, target);
    case 'etcd': {
      const root = `etcd-v${versions.etcd}-${os}-${arch}`;
      const file = `${root}.${os === 'linux' ? 'tar.gz' : 'zip'}`;
      return {
        ...githubAsset('etcd-io/etcd', versions.etcd, file),
        inside: `${root}/etcd`,
        checksums: 'SHA256SUMS',
      };
    }
    case 'helm': {
      const file = `helm-v${versions.helm}-${os}-${arch}.tar.gz`;
      const inside = `${os}-${arch}/helm`;
      return { folder: 'get.helm.sh', file, inside, checksums: `${file}.sha256sum` };
    }
    case 'kwok':
      return githubAsset('kubernetes-sigs/kwok', versions.kwok, `kwok-${os}-${arch}`);
    case 'promtool': {
      const root = `prometheus-${versions.prometheus}.${os}-${arch}`;
      const asset = githubAsset('prometheus/prometheus', versions.prometheus, `${root}.tar.gz`);
      return { ...asset, inside: `${root}/promtool`, checksums: 'sha256sums.txt' };
    }
    case 'rclone': {
      const root = `rclone-v${versions.rclone}-${os === 'darwin' ? 'osx' : os}-${arch}`;
      const asset = githubAsset('rclone/rclone', versions.rclone, `${root}.zip`);
      return { ...asset, inside: `${root}/rclone`, checksums: 'SHA256SUMS' };
    }
    case 'temporal': {
      const file = `temporal_cli_${versions.temporal}_${os}_${arch}.tar.gz`;
      const asset = githubAsset('temporalio/cli', versions.temporal, file);
      return { ...asset, inside: 'temporal', checksums: 'checksums.txt' };
    }
    case 'tofu': {
      const prefix = `tofu_${versions.opentofu}`;
      const asset = githubAsset('opentofu/opentofu', versions.opentofu, `${prefix}_${os}_${arch}.tar.gz`);
      return { ...asset, inside: 'tofu', checksums: `${prefix}_SHA256SUMS` };
    }
  }
}

function kubernetesAsset(file: string, { os, arch }: GoTarget): ReleaseAsset {
  const version = versions.kubernetes;
  return { folder: `dl.k8s.io/release/v${version}/bin/${os}/${arch}`, file, checksums: `${file}.sha256` };
}

/** Kubernetes publishes no servers for macOS. These are the unofficial builds that kwokctl uses. */
function macServerAsset(file: string, { os, arch }: GoTarget): ReleaseAsset {
  const version = versions.kubernetesOnMac;
  return githubAsset('kwok-ci/k8s', version, file, `v${version}-kwok.0-${os}-${arch}`);
}

function githubAsset(repository: string, version: string, file: string, tag = `v${version}`): ReleaseAsset {
  return {
    folder: `github.com/${repository}/releases/download/${tag}`,
    file,
    sha256: pinnedDigests[`${repository}@${tag}`]?.[file],
    api: `api.github.com/repos/${repository}/releases/tags/${tag}`,
  };
}
