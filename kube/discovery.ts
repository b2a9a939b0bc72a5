import { abortable } from './abortable.js';
import { KubeError } from './error.js';
import type { Transport } from './transport.js';

/** The API resource that serves a kind. */
export interface ResourceType {
  apiVersion: string;
  kind: string;
  plural: string;
  namespaced: boolean;
  verbs: readonly string[];
  /** Such as `status` and `scale`. */
  subresources: readonly string[];
}

export interface ResolveOptions {
  /** Bypasses the cache, for a kind whose CRD was just created or deleted. */
  refresh?: true;
  signal?: AbortSignal;
}

/** Finds the resource of a kind. */
export interface Discovery {
  /**
   * @throws {@link KubeError} with reason `KindNotFound` (code 404) when the cluster does not serve the kind.
   */
  resolve(apiVersion: string, kind: string, options?: ResolveOptions): Promise<ResourceType>;
}

interface ApiResourceList {
  resources: { name: string; kind: string; namespaced: boolean; verbs?: string[] }[];
}

interface Group {
  /** When it was requested, in Unix milliseconds. */
  at: number;
  types: Map<string, ResourceType>;
}

/** By API version. The clients of one cluster can share it, whatever their identity. */
export type DiscoveredGroups = Map<string, Group>;

/** How long a missing kind is cached. Its CRD may be installed later. */
const NEGATIVE_TTL_MS = 5_000;

/** Creates a caching discovery client. */
export function createDiscovery(transport: Transport, groups: DiscoveredGroups = new Map()): Discovery {
  /** Not shared, because one client's bad credentials must not fail another's request. */
  const loading = new Map<string, Promise<Group>>();

  async function load(apiVersion: string): Promise<Group> {
    const at = Date.now();
    const path = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    const types = await transport.json<ApiResourceList>({ method: 'GET', path }).then(
      (list) =>
        new Map(
          list.resources
            .filter((resource) => !resource.name.includes('/'))
            .map((resource): [string, ResourceType] => [
              resource.kind,
              {
                apiVersion,
                kind: resource.kind,
                plural: resource.name,
                namespaced: resource.namespaced,
                verbs: resource.verbs ?? [],
                subresources: list.resources
                  .filter(({ name }) => name.startsWith(`${resource.name}/`))
                  .map(({ name }) => name.slice(resource.name.length + 1)),
              },
            ]),
        ),
      (error: unknown) => {
        if (error instanceof KubeError && error.code === 404) return new Map<string, ResourceType>();
        throw error;
      },
    );
    if (at >= (groups.get(apiVersion)?.at ?? 0)) groups.set(apiVersion, { at, types });
    return { at, types };
  }

  /** A request that a caller has given up may hang on a dead connection, so the next caller sends its own. */
  function read(apiVersion: string, { refresh, signal }: ResolveOptions): Promise<Group> {
    const group = (refresh ? undefined : loading.get(apiVersion)) ?? load(apiVersion);
    loading.set(apiVersion, group);
    return abortable(group, signal).finally(
      () => loading.get(apiVersion) === group && loading.delete(apiVersion),
    );
  }

  return {
    async resolve(apiVersion, kind, options = {}) {
      const known = options.refresh ? undefined : groups.get(apiVersion);
      const isUsable =
        known !== undefined && (known.types.has(kind) || Date.now() - known.at <= NEGATIVE_TTL_MS);
      const type = (isUsable ? known : await read(apiVersion, options)).types.get(kind);
      if (type === undefined) {
        throw new KubeError(
          `the cluster does not serve kind ${kind} in ${apiVersion}; install its CustomResourceDefinition or correct apiVersion and kind`,
          { code: 404, reason: 'KindNotFound' },
        );
      }
      return type;
    },
  };
}
