/** The parts of Ramen's configuration that Drover reads (P1.7). */
import { LRUCache } from 'lru-cache';
import { isObject } from '../../api/core/json.js';
import { readYaml } from '../../api/core/documents/yaml.js';
import { RAMEN_SETTINGS } from '../../api/placement/names.js';
import { OPERATOR_SETTINGS, type RamenSettings, type S3Profile } from '../../api/placement/settings.js';
import type { PlacementHubClient } from './hub.js';

export type RamenSettingsResult =
  | { kind: 'read'; settings: RamenSettings }
  | { kind: 'bad'; message: string };

/** Most activities need the settings, and parsing YAML costs more than a request. Callers must not modify the result. */
const parsedSettings = new LRUCache<string, RamenSettingsResult>({
  max: 1,
  memoMethod: (text) => parseRamenSettings(text),
});

/** Reads the ConfigMap. A missing or unparsable ConfigMap is reported; there are no defaults. */
export async function readRamenSettings(hub: PlacementHubClient): Promise<RamenSettingsResult> {
  const { ramenNamespace: namespace } = hub;
  const where = `ConfigMap ${namespace}/${RAMEN_SETTINGS.configMap}`;
  const found = await hub.settings();
  if (found === undefined) return { kind: 'bad', message: `${where} does not exist; create it` };
  const text = found.data?.[RAMEN_SETTINGS.key];
  if (text === undefined) return { kind: 'bad', message: `${where} has no key ${RAMEN_SETTINGS.key}` };
  const settings = parsedSettings.memo(text);
  return settings.kind === 'bad'
    ? { kind: 'bad', message: `${where}, ${RAMEN_SETTINGS.key}: ${settings.message}` }
    : settings;
}

export function parseRamenSettings(text: string): RamenSettingsResult {
  const read = readYaml(text);
  if (!read.ok) return { kind: 'bad', message: read.problem };
  if (!isObject(read.value)) return { kind: 'bad', message: 'is not a mapping' };
  const document = read.value;
  const s3StoreProfiles = document['s3StoreProfiles'] ?? [];
  if (!Array.isArray(s3StoreProfiles)) return { kind: 'bad', message: 's3StoreProfiles is not a list' };
  const profiles: S3Profile[] = [];
  for (const [index, profile] of (s3StoreProfiles as unknown[]).entries()) {
    const problem = profileProblem(profile);
    if (problem !== undefined) return { kind: 'bad', message: `s3StoreProfiles[${index}]${problem}` };
    profiles.push(profile as S3Profile);
  }
  const fields = createFieldReader(document);
  const opsNamespace = fields.text('ramenOpsNamespace');
  const veleroNamespace = fields.text('kubeObjectProtection.veleroNamespaceName');
  const usesVelero = !fields.flag('kubeObjectProtection.disabled') && veleroNamespace !== undefined;
  const installsOperator = fields.flag('drClusterOperator.deploymentAutomationEnabled');
  const settings: RamenSettings = {
    profiles,
    ...(opsNamespace !== undefined && { opsNamespace }),
    multiNamespace: fields.flag('multiNamespace.FeatureEnabled'),
    multiNamespaceVolSync: fields.flag('multiNamespace.volsyncSupported'),
    volSyncDisabled: fields.flag('volSync.disabled'),
    retainNamespaceSCCAcrossPeers: fields.flag('retainNamespaceSCCAcrossPeers'),
    installsOperator,
    deliversS3Secrets: fields.flag('drClusterOperator.s3SecretDistributionEnabled') && installsOperator,
    ...(usesVelero && { veleroNamespace }),
    operator: Object.fromEntries(
      OPERATOR_SETTINGS.flatMap((name) => {
        const value = fields.text(`drClusterOperator.${name}`);
        return value === undefined ? [] : [[name, value]];
      }),
    ),
    document,
  };
  const [message] = fields.problems;
  return message === undefined ? { kind: 'read', settings } : { kind: 'bad', message };
}

/**
 * Reads fields by dotted path. Keys match in any case, as they do for Ramen. A value of the wrong type is a problem,
 * because taking it for absent could uninstall the operator (P21.3).
 */
function createFieldReader(document: Record<string, unknown>): {
  flag: (path: string) => boolean;
  text: (path: string) => string | undefined;
  problems: string[];
} {
  const problems: string[] = [];
  const read = (path: string, type: 'boolean' | 'string'): unknown => {
    let value: unknown = document;
    for (const key of path.toLowerCase().split('.')) {
      if (!isObject(value)) {
        problems.push(`${path.split('.')[0] ?? ''} must be a mapping`);
        return undefined;
      }
      value = Object.entries(value).find(([each]) => each.toLowerCase() === key)?.[1];
      if (value === undefined || value === null) return undefined;
    }
    if (typeof value !== type)
      problems.push(`${path} must be ${type === 'string' ? 'a string' : 'true or false'}`);
    return value;
  };
  return {
    problems,
    flag: (path) => read(path, 'boolean') === true,
    text(path) {
      const value = read(path, 'string');
      return typeof value === 'string' && value !== '' ? value : undefined;
    },
  };
}

function profileProblem(profile: unknown): string | undefined {
  if (!isObject(profile)) return ' is not a mapping';
  for (const field of ['s3ProfileName', 's3Bucket', 's3CompatibleEndpoint']) {
    if (typeof profile[field] !== 'string' || profile[field] === '')
      return `.${field} must be a non-empty string`;
  }
  const { s3SecretRef } = profile;
  if (!isObject(s3SecretRef) || typeof s3SecretRef['name'] !== 'string')
    return '.s3SecretRef.name must be a string';
  return undefined;
}
