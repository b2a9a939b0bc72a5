import { join } from 'node:path';
import type { KeyPair } from '../../runtime/keys/x509.js';
import { CertificateAuthority, ensureServiceAccountKeys } from './certificates.js';
import { renderKubeconfig } from '../kubeconfig.js';
import { writeOwnKubeconfig } from '../own-kubeconfig.js';
import type { DataPaths } from '../data/paths.js';
import { localIdentities } from './rbac.js';
import { writePrivateFileAtomically } from '../data/state.js';

/** A client certificate and key, plus the CA that verifies the server, all in PEM format. */
export type ClientCredentials = KeyPair & { ca: string };

/**
 * The credentials that the control plane components use to authenticate. The certificates are also in the PKI
 * directory.
 */
export interface ControlPlaneCredentials {
  etcdClient: ClientCredentials;
  admin: ClientCredentials;
  /** The key files for signing service account tokens. */
  serviceAccounts: { privateKey: string; publicKey: string };
  /** Kubeconfig files. */
  kubeconfigs: Record<keyof typeof USERS, string>;
}

/** The users that have their own kubeconfig, by file name. */
const USERS = {
  'controller-manager': 'system:kube-controller-manager',
  scheduler: 'system:kube-scheduler',
  kwok: localIdentities.kwok,
  bridge: localIdentities.bridge,
  worker: localIdentities.worker,
  server: localIdentities.server,
  clusternet: localIdentities.clusternet,
} as const;
const ADMIN = 'drover:admin';
/** The first address of {@link SERVICE_RANGE}, at which pods reach the API server. */
export const FIRST_SERVICE_ADDRESS = '10.0.0.1';

/** The cluster IP range of Services. */
export const SERVICE_RANGE = '10.0.0.0/24';

/** Issues any missing certificates, and writes the kubeconfigs of the processes and the administrator. */
export async function issueControlPlaneCredentials(
  paths: DataPaths,
  server: string,
): Promise<ControlPlaneCredentials> {
  // etcd has its own CA, so that a Kubernetes user's certificate cannot access it.
  const etcdCa = await CertificateAuthority.open(paths.pki, 'etcd-ca');
  const ca = await CertificateAuthority.open(paths.pki, 'ca');
  await issueServingCertificates(etcdCa, ca);
  const [etcdClient, admin, serviceAccounts] = await Promise.all([
    etcdCa.issue({ name: 'etcd-client', commonName: 'kube-apiserver', usage: ['client'] }),
    ca.issue({ name: 'admin', commonName: ADMIN, organizations: ['system:masters'], usage: ['client'] }),
    ensureServiceAccountKeys(paths.pki),
  ]);
  const render = (user: string, pair: KeyPair): string =>
    renderKubeconfig({ name: 'drover', server, ca: ca.certificate, user, ...pair });
  const files = Object.entries(USERS).map(async ([name, user]) => {
    const file = join(paths.pki, `${name}.kubeconfig`);
    const pair = await ca.issue({ name, commonName: user, usage: ['client'] });
    await writePrivateFileAtomically(file, render(user, pair));
    return [name, file] as const;
  });
  await writeOwnKubeconfig(paths, render(ADMIN, admin));
  return {
    etcdClient: { ca: etcdCa.certificate, ...etcdClient },
    admin: { ca: ca.certificate, ...admin },
    serviceAccounts,
    kubeconfigs: Object.fromEntries(await Promise.all(files)) as ControlPlaneCredentials['kubeconfigs'],
  };
}

/** Issues the serving certificates of etcd and the API server. */
async function issueServingCertificates(
  etcdCa: CertificateAuthority,
  ca: CertificateAuthority,
): Promise<void> {
  const loopback = ['localhost', '127.0.0.1'];
  await etcdCa.issue({ name: 'etcd', commonName: 'etcd', hosts: loopback, usage: ['server', 'client'] });
  await ca.issue({
    name: 'apiserver',
    commonName: 'kube-apiserver',
    hosts: [
      ...loopback,
      ...['kubernetes', 'kubernetes.default', 'kubernetes.default.svc', FIRST_SERVICE_ADDRESS],
    ],
    usage: ['server'],
  });
}
