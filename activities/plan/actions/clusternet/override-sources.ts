/** Reads a feed's Manifest, and the overrides that apply to it, from the parent cluster. */
import { textOf } from '../../../../api/core/json.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isKindNotFound } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';

/** The namespace in which Clusternet stores the objects that feeds reference. */
export const MANIFESTS = 'clusternet-reserved';

const APPS = 'apps.clusternet.io/v1alpha1';
const CONFIG = 'apps.clusternet.io/config';

export interface OverrideQuery {
  kind: 'Localization' | 'Globalization';
  /** Namespace of a Localization. */
  namespace?: string | undefined;
  feed: Record<string, unknown>;
  /** Whether to read the feed's Manifest. */
  target: boolean;
}

/** The lists also include overrides for other feeds. */
export interface FoundOverrides {
  target?: { name: string; document: unknown };
  local: KubeObject[];
  global: KubeObject[];
}

/**
 * Reads the objects needed to validate an override.
 *
 * @throws KubeError also if the CRDs are not installed
 */
export async function readOverrideSources(
  kube: KubeClient,
  query: OverrideQuery,
  options: { signal: AbortSignal },
): Promise<FoundOverrides> {
  const { signal } = options;
  const list = async (kind: OverrideQuery['kind'], namespace?: string): Promise<KubeObject[]> => {
    const scope = { signal, ...(namespace !== undefined && { namespace }) };
    const { items } = await kube.list({ apiVersion: APPS, kind }, scope).catch((error: unknown) => {
      if (isKindNotFound(error)) return { items: [] };
      throw error;
    });
    return items;
  };
  const [local, global, manifest] = await Promise.all([
    query.kind === 'Localization' ? list('Localization', query.namespace) : [],
    list('Globalization'),
    query.target ? findManifest(kube, query.feed, signal) : undefined,
  ]);
  return {
    local,
    global,
    ...(manifest !== undefined && {
      target: { name: `Manifest ${MANIFESTS}/${manifest.metadata.name}`, document: manifest.template },
    }),
  };
}

export async function findManifest(
  kube: KubeClient,
  feed: Record<string, unknown>,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const apiVersion = textOf(feed.apiVersion);
  const slash = apiVersion.indexOf('/');
  const labels = {
    group: slash < 0 ? '' : apiVersion.slice(0, slash),
    version: apiVersion.slice(slash + 1),
    kind: textOf(feed.kind),
    name: textOf(feed.name),
    ...(textOf(feed.namespace) !== '' && { namespace: textOf(feed.namespace) }),
  };
  const labelSelector = Object.entries(labels)
    .map(([key, value]) => `${CONFIG}.${key}=${value}`)
    .join(',');
  const { items } = await kube.list(
    { apiVersion: APPS, kind: 'Manifest' },
    { namespace: MANIFESTS, labelSelector, limit: 1, signal },
  );
  return items[0];
}
