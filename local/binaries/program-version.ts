import { execFile } from 'node:child_process';

/** A parsed `major.minor.patch`. */
export type Version = readonly [major: number, minor: number, patch: number];

/**
 * Finds the first version number in the output of `--version` (`Kubernetes v1.36.3`, `etcd Version: 3.6.14`, `temporal
 * version 1.9.1 (Server …)`).
 */
export function parseVersion(text: string): Version | undefined {
  const match = /(?:^|[^\d.])v?(\d+)\.(\d+)\.(\d+)(?!\.?\d)/.exec(text);
  return match === null ? undefined : [Number(match[1]), Number(match[2]), Number(match[3])];
}

/** Returns a negative number if `a` is older than `b`, zero if they are equal, and a positive number otherwise. */
export function compareVersions(a: Version, b: Version): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}

export function formatVersion(version: Version): string {
  return version.join('.');
}

/**
 * Runs a binary to read its version.
 *
 * @returns undefined if it fails, takes longer than a minute or prints no version
 */
export function programVersion(path: string, args: string[] = ['--version']): Promise<Version | undefined> {
  return new Promise((resolve) => {
    execFile(path, args, { timeout: 60_000 }, (error, stdout, stderr) =>
      resolve(error ? undefined : parseVersion(`${stdout}\n${stderr}`)),
    );
  });
}
