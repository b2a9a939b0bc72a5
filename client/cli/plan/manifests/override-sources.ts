import { isObject } from '../../../../api/core/json.js';
import { feedKey } from '../../../../api/plan/actions/override-effect.js';
import type { OverrideDocument, OverrideSources } from '../../../../api/plan/actions/override-effect.js';
import type { WrittenOverride } from '../../../../api/plan/validate/index.js';
import type { ManifestObject } from './parse.js';

/** Returns the sources against which an override is validated, or undefined if its feed is unknown. */
export type OverrideSourceLookup = (override: WrittenOverride) => OverrideSources | undefined;

const APPS = 'apps.clusternet.io/';

/**
 * Finds the sources of overrides in the files: Clusternet Manifests, the feed objects themselves (as passed to `kubectl
 * clusternet apply`), and other overrides. Anything that is not in the files comes from `fallback`.
 */
export function findOverrideSourcesInFiles(
  objects: readonly ManifestObject[],
  fallback: OverrideSourceLookup = () => undefined,
): OverrideSourceLookup {
  const targets = new Map<string, NonNullable<OverrideSources['target']>>();
  const local: OverrideDocument[] = [];
  const global: OverrideDocument[] = [];
  for (const { file, value } of objects) {
    const { apiVersion, kind, metadata } = value;
    if (!isObject(metadata) || typeof metadata.name !== 'string') continue;
    if (typeof apiVersion === 'string' && apiVersion.startsWith(APPS)) {
      const document = value as unknown as OverrideDocument;
      if (kind === 'Localization') local.push(document);
      if (kind === 'Globalization') global.push(document);
      if (kind === 'Manifest' && isObject(value.template)) {
        targets.set(keyOf(value.template), { name: `its Manifest in ${file}`, document: value.template });
      }
      continue;
    }
    const key = keyOf(value);
    if (!targets.has(key)) targets.set(key, { name: file, document: value });
  }
  return (override) => {
    const { namespace, spec } = override;
    if (!isObject(spec.feed)) return undefined;
    const target = targets.get(feedKey(spec.feed));
    const live = fallback(override);
    if (target === undefined && live === undefined) return undefined;
    const inNamespace = local.filter(({ metadata }) => metadata.namespace === namespace);
    const chosen = target ?? live?.target;
    return {
      ...(chosen !== undefined && { target: chosen }),
      local: [...withoutReplaced(live?.local ?? [], inNamespace), ...inNamespace],
      global: [...withoutReplaced(live?.global ?? [], global), ...global],
    };
  };
}

const withoutReplaced = (
  live: readonly OverrideDocument[],
  files: readonly OverrideDocument[],
): OverrideDocument[] =>
  live.filter((one) => !files.some(({ metadata }) => metadata.name === one.metadata.name));

function keyOf({ apiVersion, kind, metadata }: Record<string, unknown>): string {
  const { name, namespace } = isObject(metadata) ? metadata : {};
  return feedKey({ apiVersion, kind, name, namespace });
}
