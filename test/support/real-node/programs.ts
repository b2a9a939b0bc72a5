/** Downloads the programs of a node into Drover's cache. Nothing is installed on the host, and no service starts. */
import { createHash } from 'node:crypto';
import { mkdir, readdir, symlink } from 'node:fs/promises';
import { machine } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { findPrograms } from '../../../local/binaries/binaries.js';
import { cacheDir } from '../../../local/data/paths.js';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';
import { ensureCached, run, withProgress } from '../image/tools.js';

const KUBELET_VERSION = '1.34.3';
const DEBIAN_PACKAGES = [
  'busybox-static',
  'containerd',
  'containernetworking-plugins',
  'dnsmasq-base',
  'iproute2',
  'iptables',
  'runc',
  'tini',
];
const BIN_FOLDERS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];

export interface NodePrograms {
  /** The environment in which the programs are found by name. */
  env: Record<string, string>;
  cniPlugins: string;
}

export async function ensureNodePrograms(): Promise<NodePrograms> {
  const [debian, kubelet, links] = await Promise.all([
    ensureDebianPackages(),
    ensureCondaPackage('kubernetes-node', KUBELET_VERSION),
    linkDroverPrograms(),
  ]);
  const libraries = `lib/${machine()}-linux-gnu`;
  const unpacked = BIN_FOLDERS.map((folder) => join(debian, folder));
  return {
    env: {
      PATH: [links, join(kubelet, 'bin'), ...unpacked, ...BIN_FOLDERS].join(delimiter),
      LD_LIBRARY_PATH: [join(debian, 'usr', libraries), join(debian, libraries)].join(delimiter),
      XTABLES_LIBDIR: join(debian, 'usr', libraries, 'xtables'),
    },
    cniPlugins: join(debian, 'usr/lib/cni'),
  };
}

/** Returns a folder of the cache whose name changes with `inputs`. */
export function nameCacheFolder(name: string, inputs: unknown): string {
  const hash = createHash('sha256').update(JSON.stringify(inputs)).digest('hex');
  return join(cacheDir(), 'real-node', `${name}-${hash.slice(0, 12)}`);
}

/** Links the chosen binaries into one folder, because their own folders may hold other versions of the rest. */
async function linkDroverPrograms(): Promise<string> {
  const found = await findPrograms({
    names: [
      'etcd',
      'kube-apiserver',
      'kube-controller-manager',
      'kube-scheduler',
      'kubectl',
      'helm',
      'temporal',
    ],
    // A kubelet must not be newer than its API server.
    atLeast: { 'kube-apiserver': KUBELET_VERSION },
    progress: ({ kind, subject, message }) => {
      if (kind !== 'busy') process.stderr.write(`[setup] ${subject}: ${message}\n`);
    },
  });
  const programs = { ...found, node: { path: process.execPath }, drover: { path: resolve('bin/drover.js') } };
  return ensureCached(nameCacheFolder('links', programs), async (output) => {
    for (const [name, { path }] of Object.entries(programs)) await symlink(path, join(output, name));
  });
}

/** Unpacks the packages, and those of their dependencies that the host lacks. */
function ensureDebianPackages(): Promise<string> {
  return ensureCached(nameCacheFolder('debian', DEBIAN_PACKAGES), (output, scratch) =>
    withProgress('downloading containerd and its tools', async () => {
      const archives = join(scratch, 'archives');
      const lists = join(scratch, 'lists');
      for (const folder of [archives, lists]) await mkdir(join(folder, 'partial'), { recursive: true });
      const settings = [`Dir::Cache=${scratch}`, `Dir::State::Lists=${lists}`, 'Debug::NoLocking=true'];
      const apt = (...args: string[]) =>
        run('apt-get', [...settings.map((each) => `--option=${each}`), ...args]);
      await apt('update');
      await apt(
        'install',
        '--download-only',
        '--reinstall',
        '--yes',
        '--no-install-recommends',
        ...DEBIAN_PACKAGES,
      );
      for (const file of (await readdir(archives)).filter((name) => name.endsWith('.deb')))
        await run('dpkg-deb', ['--extract', join(archives, file), output]);
      // The package's installation script would create these links.
      for (const family of ['iptables', 'ip6tables'])
        for (const suffix of ['', '-save', '-restore'])
          await symlink('xtables-nft-multi', join(output, 'usr/sbin', family + suffix));
    }),
  );
}
