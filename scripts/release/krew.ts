/** The manifest with which `kubectl krew` installs the CLI as `kubectl dr`. */
import { stringify } from 'yaml';
import type { ReleaseTarget } from './command-line.js';

/** An archive and the digest that krew verifies. */
export interface KrewArchive {
  target: ReleaseTarget;
  file: string;
  sha256: string;
}

/**
 * Renders the manifest.
 *
 * @param options.url - the download URL of the release files, without a trailing slash
 * @param options.homepage - the project's home page
 */
export function krewManifest(options: {
  version: string;
  url: string;
  homepage: string;
  archives: readonly KrewArchive[];
}): string {
  const { version, url, homepage, archives } = options;
  return stringify(
    {
      apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
      kind: 'Plugin',
      metadata: { name: 'dr' },
      spec: {
        version: `v${version}`,
        homepage,
        shortDescription: 'Run and watch Drover disaster-recovery plans',
        description:
          'Starts, watches, cancels and reverts executions of disaster-recovery plans, lists and describes them, and validates plan files before they are applied.\n',
        caveats:
          'Requires Node.js 20.19 or newer, on the PATH or in DROVER_NODE.\nDrover must be installed in the cluster; check with "kubectl dr doctor".\n',
        platforms: archives.map(({ target, file, sha256 }) => ({
          selector: { matchLabels: { os: target.os, arch: target.arch } },
          uri: `${url}/${file}`,
          sha256,
          files: [{ from: `${file.replace(/\.tar\.gz$/, '')}/*`, to: '.' }],
          bin: 'kubectl-dr',
        })),
      },
    },
    { lineWidth: 0 },
  );
}
