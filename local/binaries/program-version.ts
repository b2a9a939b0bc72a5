import { execFile } from 'node:child_process';

/**
 * Finds the first `major.minor.patch` in the output of `--version` (`Kubernetes v1.36.3`, `etcd Version: 3.6.14`,
 * `temporal version 1.9.1 (Server …)`).
 */
export function parseVersion(text: string): string | undefined {
  const match = /(?:^|[^\d.])v?(\d+)\.(\d+)\.(\d+)(?!\.?\d)/.exec(text);
  return match?.slice(1).map(Number).join('.');
}

/**
 * Runs a binary to read its version.
 *
 * @returns undefined if it fails, takes longer than a minute or prints no version
 */
export function programVersion(path: string, args: string[] = ['--version']): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile(path, args, { timeout: 60_000 }, (error, stdout, stderr) =>
      resolve(error ? undefined : parseVersion(`${stdout}\n${stderr}`)),
    );
  });
}
