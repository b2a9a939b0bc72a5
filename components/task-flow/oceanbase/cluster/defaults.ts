/** Defaulting for OBCluster (F7.2). */
import type { SpecOf } from 'drover/operator';
import type { OBCluster } from '../kinds/cluster.js';
import { GIB, quantityToNumber } from '../kinds/shared.js';

type Spec = SpecOf<typeof OBCluster>;

const MIB = 2 ** 20;

export function userSecretsOf({ userSecrets, clusterName, clusterId }: Spec): Required<Spec['userSecrets']> {
  const secret = (user: 'proxyro' | 'monitor' | 'operator'): string =>
    userSecrets[user] || `${clusterName}-${clusterId}-${user}-user`;
  return {
    root: userSecrets.root,
    proxyro: secret('proxyro'),
    monitor: secret('monitor'),
    operator: secret('operator'),
  };
}

export function applyClusterDefaults(spec: Spec): Spec {
  const { resource, storage } = spec.observer;
  const data = quantityToNumber(storage.dataStorage.size) / GIB;
  const values = {
    memory_limit: `${Math.floor((quantityToNumber(resource.memory) * 0.9) / MIB)}M`,
    datafile_maxsize: `${Math.floor(data * 0.95)}G`,
    datafile_next: `${Math.floor(data * 0.1)}G`,
    enable_syslog_recycle: 'true',
    max_syslog_file_count: String(Math.floor((quantityToNumber(storage.logStorage.size) * 0.4) / GIB)),
    ...Object.fromEntries(spec.parameters?.map(({ name, value }) => [name, value]) ?? []),
  };
  return {
    ...spec,
    parameters: Object.entries(values)
      .map(([name, value]) => ({ name, value }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    userSecrets: userSecretsOf(spec),
  };
}
