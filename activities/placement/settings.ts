/** The parts of Ramen's configuration that Drover reads (P1.7). */
import { isObject } from '../../api/core/json.js';
import { readYaml } from '../../api/core/yaml.js';
import { RAMEN_SETTINGS } from '../../api/placement/names.js';
import type { RamenSettings, S3Profile } from '../../api/placement/settings.js';
import type { KubeObject } from '../../kube/object.js';
import type { PlacementHubClient } from './hub.js';

export type RamenSettingsResult =
  | { kind: 'read'; settings: RamenSettings }
  | { kind: 'bad'; message: string };

/** Reads the ConfigMap. A missing or unparsable ConfigMap is reported; there are no defaults. */
export async function readRamenSettings(hub: PlacementHubClient): Promise<RamenSettingsResult> {
  const { ramenNamespace: namespace } = hub;
  const where = `ConfigMap ${namespace}/${RAMEN_SETTINGS.configMap}`;
  const found = await hub.get<KubeObject & { data?: Record<string, string> }>({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace,
    name: RAMEN_SETTINGS.configMap,
  });
  if (found === undefined) return { kind: 'bad', message: `${where} does not exist; create it` };
  const text = found.data?.[RAMEN_SETTINGS.key];
  if (text === undefined) return { kind: 'bad', message: `${where} has no key ${RAMEN_SETTINGS.key}` };
  const settings = parseRamenSettings(text);
  return settings.kind === 'bad'
    ? { kind: 'bad', message: `${where}, ${RAMEN_SETTINGS.key}: ${settings.message}` }
    : settings;
}

export function parseRamenSettings(text: string): RamenSettingsResult {
  const read = readYaml(text);
  if (!read.ok) return { kind: 'bad', message: read.problem };
  if (!isObject(read.value)) return { kind: 'bad', message: 'is not a mapping' };
  const { s3StoreProfiles = [], ramenOpsNamespace, multiNamespace, volSync, drClusterOperator } = read.value;
  if (!Array.isArray(s3StoreProfiles)) return { kind: 'bad', message: 's3StoreProfiles is not a list' };
  const profiles: S3Profile[] = [];
  for (const [index, profile] of (s3StoreProfiles as unknown[]).entries()) {
    const problem = profileProblem(profile);
    if (problem !== undefined) return { kind: 'bad', message: `s3StoreProfiles[${index}]${problem}` };
    profiles.push(profile as S3Profile);
  }
  return {
    kind: 'read',
    settings: {
      profiles,
      ...(typeof ramenOpsNamespace === 'string' && { opsNamespace: ramenOpsNamespace }),
      // Ramen capitalizes this key.
      multiNamespace: isObject(multiNamespace) && multiNamespace['FeatureEnabled'] === true,
      volSyncDisabled: isObject(volSync) && volSync['disabled'] === true,
      installsOperator:
        isObject(drClusterOperator) && drClusterOperator['deploymentAutomationEnabled'] === true,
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
