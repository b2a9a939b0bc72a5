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
  at: number;
  types: Promise<Map<string, ResourceType>>;
  isLoaded?: true;
}

/** How long a missing kind is cached. Its CRD may be installed later. */
const NEGATIVE_TTL_MS = 5_000;

/** Creates a caching discovery client. */
export function createDiscovery(transport: Transport): Discovery {
  const groups = new Map<string, Group>();

  function load(apiVersion: string): Group {
    const path = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    const types = transport.json<ApiResourceList>({ method: 'GET', path }).then(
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
    const group = { at: Date.now(), types };
    groups.set(apiVersion, group);
    return group;
  }

  /** A request that a caller has given up may hang on a dead connection, so the next caller sends its own. */
  async function read(apiVersion: string, group: Group, signal?: AbortSignal): Group['types'] {
    try {
      const types = await abortable(group.types, group.isLoaded ? undefined : signal);
      group.isLoaded = true;
      return types;
    } catch (error) {
      if (groups.get(apiVersion) === group) groups.delete(apiVersion);
      throw error;
    }
  }

  return {
    async resolve(apiVersion, kind, options) {
      const known = options?.refresh === true ? undefined : groups.get(apiVersion);
      let type = (await read(apiVersion, known ?? load(apiVersion), options?.signal)).get(kind);
      if (type === undefined && known !== undefined && Date.now() - known.at > NEGATIVE_TTL_MS) {
        type = (await read(apiVersion, load(apiVersion), options?.signal)).get(kind);
      }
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
