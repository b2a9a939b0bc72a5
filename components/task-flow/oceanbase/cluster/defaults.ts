/** Defaulting for OBCluster (F7.2). */
import type { SpecOf } from 'drover/operator';
import { GIB, quantityToNumber } from '../kinds/shared.js';
import { VOLUMES, type OBCluster, type ServerTemplate } from '../kinds/cluster.js';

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

export function keepStorageClasses(template: ServerTemplate, old: ServerTemplate): ServerTemplate {
  const storage = { ...template.storage };
  for (const volume of VOLUMES) {
    const { storageClass = old.storage[volume].storageClass } = storage[volume];
    storage[volume] = { ...storage[volume], storageClass };
  }
  return { ...template, storage };
}

/** `kubectl replace` with the manifest from Git omits the values that ob-operator filled in. */
const keepOmitted = (spec: Spec, old: Spec): Spec => ({
  ...spec,
  observer: keepStorageClasses(spec.observer, old.observer),
  userSecrets: { ...old.userSecrets, ...spec.userSecrets },
});

export function applyClusterDefaults(given: Spec, _metadata?: unknown, old?: Spec): Spec {
  const spec = old === undefined ? given : keepOmitted(given, old);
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
