/** Builds and runs images with buildah, which needs no container engine in this configuration. */
import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isRecordedProcessAlive } from '../../../local/data/state.js';
import type { ProcessRecord } from '../../../local/data/state.js';
import type { Launch } from '../../release/chart/components.js';
import { poll } from '../poll.js';
import { ensureDebianTool } from '../debian-packages.js';
import { run } from './tools.js';

/** A container that commands can run in. */
export interface Container {
  /** The configuration of its image. */
  config: { User: string; Entrypoint: string[]; Labels: Record<string, string> };
  /** Runs a command as the image's user, and returns its output. */
  exec(command: string[], env?: Record<string, string>): Promise<string>;
  /** Runs a pod of the chart with the image's own entrypoint and user. */
  launch: Launch;
}

/** A private image store. */
export interface Buildah {
  build(args: string[]): Promise<void>;
  /** Writes an image to an archive, in which it has the name `name`. */
  save(image: string, archive: string, name: string): Promise<void>;
  createContainer(archive: string): Promise<Container>;
  /** Removes all containers and images. */
  close(): Promise<void>;
}

const ISOLATION = ['--isolation', 'chroot'];
const KUBECONFIG = '/etc/drover/kubeconfig';

const toEnvFlags = (env: Record<string, string>): string[] =>
  Object.entries(env).flatMap(([name, value]) => ['--env', `${name}=${value}`]);

/** Opens an image store in `folder`. */
export async function openBuildah(folder: string): Promise<Buildah> {
  await ensureDebianTool('buildah');
  await mkdir(folder, { recursive: true });
  const store = ['--storage-driver', 'vfs', '--root', join(folder, 'root'), '--runroot', join(folder, 'run')];
  const buildah = (...args: string[]): Promise<string> => run('buildah', [...store, ...args]);
  return {
    async build(args) {
      await buildah('build', ...ISOLATION, '--pull-never', ...args);
    },
    async save(image, archive, name) {
      await buildah('push', '--quiet', image, `docker-archive:${archive}:${name}`);
    },
    async createContainer(archive) {
      const name = (await buildah('from', '--quiet', `docker-archive:${archive}`)).trim();
      const { config } = (JSON.parse(await buildah('inspect', name)) as { OCIv1: Pick<Container, 'config'> })
        .OCIv1;
      return {
        config,
        exec: (command, env = {}) => buildah('run', ...ISOLATION, ...toEnvFlags(env), name, '--', ...command),
        launch: async (pod) => ({
          command: 'buildah',
          // `buildah run` ignores the entrypoint, so it is passed as the command.
          args: [
            ...store,
            'run',
            ...ISOLATION,
            ...(await preparePod(pod)),
            name,
            '--',
            ...config.Entrypoint,
            ...pod.container.args,
          ],
        }),
      };
    },
    async close() {
      await buildah('rm', '--all');
      await buildah('rmi', '--all', '--force');
    },
  };
}

/** Opens a pod's volumes to the container's user, as fsGroup does. @returns the flags for its volumes and variables */
async function preparePod({
  folder,
  container,
  kubeconfig,
  overrides,
}: Parameters<Launch>[0]): Promise<string[]> {
  const mounts = (container.volumeMounts ?? []).map(({ mountPath }) => mountPath);
  // The test's temporary folder, which contains these, stays private.
  await chmod(kubeconfig, 0o644);
  for (const path of mounts) await chmod(join(folder, path), 0o777);
  const env = Object.fromEntries(container.env.map(({ name, value = '' }) => [name, value]));
  return [
    ...mounts.flatMap((path) => ['--volume', `${join(folder, path)}:${path}`]),
    ...['--volume', `${kubeconfig}:${KUBECONFIG}:ro`],
    ...toEnvFlags({ ...env, DROVER_KUBECONFIG: KUBECONFIG, ...overrides }),
  ];
}

/**
 * Sends SIGTERM to the entrypoint of a launched pod, as a kubelet does, and waits for the pod to end. A signal to buildah
 * itself would kill the entrypoint.
 */
export async function terminatePod(buildah: ProcessRecord): Promise<void> {
  if (!(await isRecordedProcessAlive(buildah))) return;
  const table = (await run('ps', ['-eo', 'pid=,ppid=,comm=']))
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
  const findTini = (parent: string): string[] =>
    table
      .filter(([, ppid]) => ppid === parent)
      .flatMap(([pid = '', , name]) => (name === 'tini' ? [pid] : findTini(pid)));
  const [tini] = findTini(String(buildah.pid));
  if (tini === undefined) throw new Error(`buildah (process ${buildah.pid}) runs no tini`);
  process.kill(Number(tini), 'SIGTERM');
  await poll(
    () => isRecordedProcessAlive(buildah),
    (alive) => !alive,
  );
}
