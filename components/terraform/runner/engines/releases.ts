/** How the vendors publish their releases. A mirror has the same files under one base URL. */
import { isObject } from '../../../../api/core/json.js';
import type { EngineName } from '../../../../api/terraform/engine/engine.js';

export interface ReleaseChannel {
  /** The name of the binary, and the prefix of the release's files. */
  binary: string;
  indexUrl: string;
  parseIndex: (index: Record<string, unknown>) => string[];
  folderUrl: (version: string) => string;
  /** Appended to the name of the checksum file. */
  signatureSuffix: string;
  /** The vendor's signing key. Only the fingerprint is trusted, so the URL need not be. */
  key: { url: string; fingerprint: string };
}

export function findReleaseChannel(name: EngineName, mirrorUrl: string | undefined): ReleaseChannel {
  const mirror = mirrorUrl?.replace(/\/+$/, '');
  if (name === 'terraform') {
    const base = mirror ?? 'https://releases.hashicorp.com/terraform';
    return {
      binary: 'terraform',
      indexUrl: `${base}/index.json`,
      parseIndex: ({ versions }) => (isObject(versions) ? Object.keys(versions) : []),
      folderUrl: (version) => `${base}/${version}`,
      signatureSuffix: '.sig',
      key: {
        url: mirror === undefined ? 'https://www.hashicorp.com/.well-known/pgp-key.txt' : `${mirror}/key.asc`,
        fingerprint: 'C874011F0AB405110D02105534365D9472D7468F',
      },
    };
  }
  return {
    binary: 'tofu',
    indexUrl: `${mirror ?? 'https://get.opentofu.org/tofu'}/api.json`,
    parseIndex: ({ versions }) =>
      [versions].flat().flatMap((each) => (isObject(each) ? [String(each.id)] : [])),
    folderUrl: (version) =>
      `${mirror ?? 'https://github.com/opentofu/opentofu/releases/download'}/v${version}`,
    signatureSuffix: '.gpgsig',
    key: {
      url: mirror === undefined ? 'https://get.opentofu.org/opentofu.asc' : `${mirror}/key.asc`,
      fingerprint: 'E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80',
    },
  };
}
