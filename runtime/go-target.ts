/** The platform to download a binary for, as GOOS and GOARCH. */
export interface GoTarget {
  os: 'linux' | 'darwin';
  arch: 'amd64' | 'arm64';
}

/**
 * Returns this machine's platform.
 * @throws Error if no binaries are published for it
 */
export function goTarget(platform: string = process.platform, arch: string = process.arch): GoTarget {
  const os = platform === 'linux' || platform === 'darwin' ? platform : undefined;
  const goarch = arch === 'x64' ? 'amd64' : arch === 'arm64' ? 'arm64' : undefined;
  if (os === undefined || goarch === undefined)
    throw new Error(`Drover runs on Linux and macOS, amd64 and arm64; this is ${platform} ${arch}`);
  return { os, arch: goarch };
}
