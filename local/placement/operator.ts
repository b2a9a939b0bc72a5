/**
 * The installation of Ramen's operator on a managed cluster. A cluster starts as if an administrator had installed and
 * configured the operator. Once the hub delivers a Subscription or a ConfigMap, the operator depends on them.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { KubeObject } from '../../kube/object.js';
import type { SimAgentContext, SimOperator } from './agent.js';
import { createSimCache } from './cache.js';
import { SIM_KINDS, type SimSecret } from './kinds.js';
import type { SimS3Profile } from './s3.js';

const CONFIG_MAP = 'ramen-dr-cluster-operator-config';
const SUBSCRIPTION = 'ramen-dr-cluster-subscription';
/** How often an agent of a stopped operator checks whether it runs again. */
export const OPERATOR_STOPPED_MS = 1000;

interface ConfigMap extends KubeObject {
  data?: Record<string, string>;
}

interface OperatorSettings {
  s3StoreProfiles?: {
    s3ProfileName: string;
    s3Bucket: string;
    s3CompatibleEndpoint: string;
    s3Region: string;
    s3SecretRef: { name: string; namespace?: string };
  }[];
}

export function createSimOperator({
  config,
  own,
  settings,
  log,
}: Pick<SimAgentContext, 'config' | 'own' | 'settings' | 'log'>): SimOperator {
  const common = { kube: own, log, onKey: (): void => undefined };
  // A file, so that an uninstalled operator stays uninstalled when the agents restart.
  const subscribed = join(config.shared, `subscribed-${config.cluster}`);
  const subscriptions = createSimCache({
    ...common,
    ...SIM_KINDS.subscription,
    onKey: (key) => {
      if (key.endsWith(`/${SUBSCRIPTION}`)) writeFileSync(subscribed, '');
    },
  });
  const namespaces = createSimCache({ ...common, ...SIM_KINDS.namespace });
  const configMaps = createSimCache<ConfigMap>({ ...common, ...SIM_KINDS.configMap });
  const secrets = createSimCache<SimSecret>({ ...common, ...SIM_KINDS.secret });
  // No controller empties a deleted namespace here, so its deletion timestamp stands for that.
  const isInstalledBy = ({ metadata }: KubeObject): boolean =>
    metadata.name === SUBSCRIPTION &&
    namespaces.get(undefined, metadata.namespace ?? '')?.metadata.deletionTimestamp === undefined;
  const readSecret: SimOperator['readSecret'] = (namespace, name, key) => {
    const value = secrets.get(namespace, name)?.data?.[key];
    return value === undefined ? undefined : Buffer.from(value, 'base64').toString();
  };
  return {
    readSecret,
    isRunning: () =>
      !settings.now.operatorOff && (subscriptions.list().some(isInstalledBy) || !existsSync(subscribed)),
    findS3Profile(name) {
      const delivered = configMaps.list().find(({ metadata }) => metadata.name === CONFIG_MAP);
      return delivered === undefined ? config.stores[name] : readS3Profile(delivered, name, readSecret);
    },
    run: (signal) =>
      Promise.all([subscriptions, namespaces, configMaps, secrets].map((cache) => cache.run(signal))),
  };
}

function readS3Profile(
  { metadata, data }: ConfigMap,
  name: string,
  readSecret: SimOperator['readSecret'],
): SimS3Profile | undefined {
  const settings = parse(data?.['ramen_manager_config.yaml'] ?? '') as OperatorSettings | null;
  const profile = settings?.s3StoreProfiles?.find(({ s3ProfileName }) => s3ProfileName === name);
  if (profile === undefined) return undefined;
  const { s3CompatibleEndpoint: endpoint, s3Bucket: bucket, s3Region: region, s3SecretRef } = profile;
  const [accessKey, secretKey] = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].map((key) =>
    readSecret(s3SecretRef.namespace || metadata.namespace, s3SecretRef.name, key),
  );
  if (accessKey === undefined || secretKey === undefined) return undefined;
  return { endpoint, bucket, region, accessKey, secretKey };
}
