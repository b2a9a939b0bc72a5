import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { findPrograms } from '../../local/binaries/binaries.js';
import type { LocalProgress } from '../../local/progress.js';

/** The timeout for `openHelm`. If Helm cannot be downloaded, the first call builds it. */
export const HELM_INSTALL_TIMEOUT_MS = 30 * 60_000;

export interface HelmResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** Runs Helm, which is taken from the PATH, or downloaded or built once. */
export interface Helm {
  /** The directory of the binary. */
  folder: string;
  /** Runs a command and returns its result, whatever the exit code. */
  run(args: readonly string[], options?: { cwd?: string }): Promise<HelmResult>;
  /**
   * Runs a command and returns its stdout.
   *
   * @throws Error with its stderr if it fails
   */
  output(args: readonly string[], options?: { cwd?: string }): Promise<string>;
}

/**
 * Finds or installs Helm.
 *
 * @param options.home - the directory for Helm's caches and settings; the user's own are not read
 * @param options.kubeconfig - the kubeconfig of the target cluster; if absent, Helm has no cluster
 */
export async function openHelm(options: {
  home: string;
  kubeconfig?: string;
  progress: LocalProgress;
}): Promise<Helm> {
  const { helm } = await findPrograms({ names: ['helm'], progress: options.progress });
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(HELM|KUBE)/.test(name))),
    HELM_CACHE_HOME: join(options.home, 'cache'),
    HELM_CONFIG_HOME: join(options.home, 'config'),
    HELM_DATA_HOME: join(options.home, 'data'),
    KUBECONFIG: options.kubeconfig ?? join(options.home, 'none'),
  };
  const run: Helm['run'] = (args, { cwd } = {}) =>
    new Promise((resolve) => {
      execFile(helm.path, args, { cwd, env, maxBuffer: 64 << 20 }, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
        resolve({ code, stdout, stderr: stderr === '' && error !== null ? error.message : stderr });
      });
    });
  return {
    folder: dirname(helm.path),
    run,
    async output(args, settings) {
      const { code, stdout, stderr } = await run(args, settings);
      if (code !== 0) throw new Error(`helm ${args.join(' ')} exited with ${code}: ${stderr.trim()}`);
      return stdout;
    },
  };
}
