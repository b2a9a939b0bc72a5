/** What a cluster needs before the chart can be installed with the state server. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { LABELS } from '../../../api/core/group.js';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';
import { createAccount } from '../../support/accounts.js';
import type { ChartCluster } from './cluster.js';

const SYSTEM = 'drover-system';
export const SERVER_VALUES =
  'server.enabled=true,server.replicas=1,server.store.claim=states,planNamespaces[0].name=iac,planNamespaces[0].serviceAccounts={infra}';

/** Creates the Secrets, the claim and namespace `iac` that {@link SERVER_VALUES} name. @returns the server's CA certificate */
export async function createServerPrerequisites({ kube, release }: ChartCluster): Promise<string> {
  const ca = await CertificateAuthority.open(join(release, 'pki'), 'ca');
  const { cert, key } = await ca.issue({
    name: 'server',
    commonName: 'drover-server',
    usage: ['server'],
    hosts: ['127.0.0.1'],
  });
  const create = (kind: string, name: string, rest: object) =>
    kube.create({ apiVersion: 'v1', kind, metadata: { namespace: SYSTEM, name }, ...rest });
  await create('Secret', 'drover-server-keys', { stringData: { first: randomBytes(32).toString('base64') } });
  await create('Secret', 'drover-server-tls', {
    stringData: { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca.certificate },
  });
  await create('PersistentVolumeClaim', 'states', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  await kube.create({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'iac', labels: { [LABELS.admission]: 'disabled' } },
  });
  await createAccount(kube, { namespace: 'iac', name: 'infra' }, [
    { apiGroups: ['batch'], resources: ['jobs'], verbs: ['create'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['list'] },
  ]);
  return ca.certificate;
}
