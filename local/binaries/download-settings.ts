/** The environment variables that control the download of releases. */
import { readFile } from 'node:fs/promises';
import { describeSystemError } from '../data/directory.js';

export interface DownloadSettings {
  /** The base URL that serves `https://HOST/PATH` as `/HOST/PATH`, without a final slash. */
  mirror?: string;
  /** The user's own digests, in the format of `sha256sum`. */
  checksums?: string;
  githubToken?: string;
}

/** @throws Error that names an invalid variable */
export async function readDownloadSettings(env: NodeJS.ProcessEnv): Promise<DownloadSettings> {
  const mirror = env['DROVER_DOWNLOAD_MIRROR'];
  const file = env['DROVER_DOWNLOAD_CHECKSUMS'];
  const checksums = file ? await readChecksums(file) : undefined;
  // The token is for GitHub alone, so a mirror never receives it.
  if (!mirror) return { checksums, githubToken: env['GITHUB_TOKEN'] || undefined };
  if (!/^https?:\/\/[^?#]+$/.test(mirror) || !URL.canParse(mirror))
    throw new Error('DROVER_DOWNLOAD_MIRROR is not a base URL; use the form https://HOST/PATH');
  return { checksums, mirror: mirror.replace(/\/+$/, '') };
}

async function readChecksums(file: string): Promise<string> {
  const fail = (problem: string): never => {
    throw new Error(
      `DROVER_DOWNLOAD_CHECKSUMS: ${file} ${problem}; set it to a file with lines "SHA256  FILE", without directories`,
    );
  };
  const text = await readFile(file, 'utf8').catch((error: unknown) =>
    fail(`cannot be read (${describeSystemError(error)})`),
  );
  const invalid = text.split('\n').findIndex((line) => !/^([\da-f]{64}[ \t]+[^\s/]+)?\s*$/i.test(line));
  return invalid === -1 ? text : fail(`is invalid in line ${invalid + 1}`);
}
