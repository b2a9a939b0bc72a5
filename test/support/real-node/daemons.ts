/** The configuration and command line of each process of the cluster. Relative paths are in the sandbox's folder. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SERVICE_RANGE } from '../../../local/control-plane/credentials.js';
import { PAUSE_IMAGE } from './images.js';
import { DNS_FOLDER, NODE_ADDRESS, NODE_NAME, POD_RANGE } from './network.js';
import type { NodePrograms } from './programs.js';
import type { Sandbox } from './sandbox.js';

export const API_PORT = 6443;
export const KUBELET_USER = `system:node:${NODE_NAME}`;
export const AUDIT_LOG = 'var/log/audit.log';
/** The default is under /usr, which belongs to the host. */
const VOLUME_PLUGINS = '/var/lib/kubelet/volume-plugins';
const CONTROLLER_FLAGS = ['--kubeconfig=admin.kubeconfig', '--leader-elect=false', '--secure-port=0'];

/** The processes that do not need the API server to start. */
export const SERVERS = {
  containerd: ['--config=containerd.toml'],
  dnsmasq: [
    ...['--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--local=/#/'],
    ...['--bind-interfaces', `--listen-address=${NODE_ADDRESS}`, `--hostsdir=${DNS_FOLDER}`],
  ],
  etcd: ['--data-dir=/var/lib/etcd', '--unsafe-no-fsync', '--log-level=warn'],
  'kube-apiserver': [
    ...['--etcd-servers=http://127.0.0.1:2379', `--service-cluster-ip-range=${SERVICE_RANGE}`],
    ...[`--advertise-address=${NODE_ADDRESS}`, `--secure-port=${API_PORT}`],
    ...['--tls-cert-file=pki/apiserver.crt', '--tls-private-key-file=pki/apiserver.key'],
    ...['--token-auth-file=pki/tokens.csv', '--authorization-mode=Node,RBAC'],
    '--service-account-issuer=https://kubernetes.default.svc',
    '--service-account-key-file=pki/service-account.pub',
    '--service-account-signing-key-file=pki/service-account.key',
    ...['--kubelet-client-certificate=pki/apiserver.crt', '--kubelet-client-key=pki/apiserver.key'],
    ...[
      '--audit-policy-file=audit-policy.json',
      `--audit-log-path=${AUDIT_LOG}`,
      '--audit-log-maxsize=10000',
    ],
  ],
};

/** The processes that need the API server. */
export const CLIENTS = {
  'kube-controller-manager': [
    ...CONTROLLER_FLAGS,
    ...['--root-ca-file=pki/ca.crt', '--service-account-private-key-file=pki/service-account.key'],
    `--flex-volume-plugin-dir=${VOLUME_PLUGINS}`,
  ],
  'kube-scheduler': CONTROLLER_FLAGS,
  kubelet: ['--config=kubelet.json', `--kubeconfig=${KUBELET_USER}.kubeconfig`, `--node-ip=${NODE_ADDRESS}`],
  'kube-proxy': ['--config=kube-proxy.json'],
};

const AUDIT_POLICY = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'None', userGroups: ['system:masters', 'system:nodes'] }, { level: 'Metadata' }],
};

const POD_NETWORK = {
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      isDefaultGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local', subnet: POD_RANGE },
    },
  ],
};

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { x509: { clientCAFile: 'pki/ca.crt' } },
  clusterDNS: [NODE_ADDRESS],
  clusterDomain: 'cluster.local',
  failCgroupV1: false,
  failSwapOn: false,
  protectKernelDefaults: true,
  volumePluginDir: VOLUME_PLUGINS,
  // An image cannot be pulled again, and the host's disk may be nearly full.
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '100Mi' },
  // With the default of a minute, an eviction for a full volume takes up to two.
  volumeStatsAggPeriod: '10s',
};

const KUBE_PROXY = {
  apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
  kind: 'KubeProxyConfiguration',
  clientConnection: { kubeconfig: 'admin.kubeconfig' },
  clusterCIDR: POD_RANGE,
  // Zero leaves the kernel's settings alone.
  conntrack: { maxPerCore: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
};

/** The `opt` plugin would write to the host's /opt, `aufs` would load a module, and AppArmor a profile. */
const renderContainerdConfig = (folder: string, cniPlugins: string): string => `
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
disable_apparmor = true
restrict_oom_score_adj = true
cni = { bin_dir = ${JSON.stringify(cniPlugins)}, conf_dir = "${folder}/cni" }
`;

/** Writes the files that the command lines name, except credentials. */
export async function writeDaemonConfigs(
  { folder, output }: Sandbox,
  { cniPlugins }: NodePrograms,
): Promise<void> {
  // Root may lack the capability to lower its OOM score or to raise its limits.
  const oomScoreAdj = Number(await readFile('/proc/self/oom_score_adj', 'utf8'));
  const maxOpenFiles = Number(await output(['sh', '-c', 'ulimit -Hn']));
  const files = {
    'audit-policy.json': JSON.stringify(AUDIT_POLICY),
    'cni/pods.conflist': JSON.stringify(POD_NETWORK),
    'containerd.toml': renderContainerdConfig(folder, cniPlugins),
    'kubelet.json': JSON.stringify({ ...KUBELET, oomScoreAdj, maxOpenFiles }),
    'kube-proxy.json': JSON.stringify({ ...KUBE_PROXY, oomScoreAdj }),
  };
  for (const name of ['cni', DNS_FOLDER]) await mkdir(join(folder, name));
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
}
