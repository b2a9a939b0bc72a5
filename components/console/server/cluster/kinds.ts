/** The allow-list: the kinds that the console reads, and their API paths (O10.10). */
import type { ObjectAddress } from '../../../../api/core/console-path.js';
import { ALL_KIND_NAMES } from '../../../../api/kind-names.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import type { Transport } from '../../../../kube/transport.js';
import type { ConsoleKind } from '../../protocol.js';
import { notFound } from '../http.js';
import { isRescueKind } from '../../../../api/view-models.js';

export interface KindCatalog {
  /** Returns the allowed kinds that the cluster serves. */
  list(api: Transport): Promise<ConsoleKind[]>;
  /** @throws HttpError with status 404 if the kind is not allowed, or a name could leave its place in a path */
  locate(api: Transport, address: ObjectAddress): Promise<Location>;
}

export interface Location {
  kind: ConsoleKind;
  /** The API path of the objects of this kind, in the namespace if one was given. */
  collection: string;
}

const CACHE_MS = 30_000;
const NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/** Discovery is the same for all users, so they share its result. */
export function createKindCatalog(flowGroups: readonly string[], now: () => number): KindCatalog {
  let cached: { kinds: ConsoleKind[]; at: number } | undefined;
  const list: KindCatalog['list'] = async (api) => {
    if (cached !== undefined && now() - cached.at < CACHE_MS) return cached.kinds;
    try {
      cached = { kinds: await discoverKinds(api, flowGroups), at: now() };
    } catch (error) {
      if (cached === undefined || !isRetryable(error)) throw error;
    }
    return cached.kinds;
  };
  return {
    list,
    async locate(api, { group, plural, namespace, name }) {
      const kind = (await list(api)).find((each) => each.group === group && each.plural === plural);
      if (kind === undefined)
        throw notFound(
          `The console does not show ${plural}.${group}, or its CRD is not installed. Use kubectl.`,
        );
      const invalid = [namespace, name].find((each) => each !== undefined && each !== '' && !NAME.test(each));
      if (invalid !== undefined)
        throw notFound(`${JSON.stringify(invalid)} is not a valid name. Correct the address.`);
      const scope = kind.isNamespaced && namespace ? `/namespaces/${namespace}` : '';
      if (kind.isNamespaced && scope === '' && name !== '') throw notFound('The address lacks a namespace.');
      return { kind, collection: `/apis/${group}/${kind.version}${scope}/${plural}` };
    },
  };
}

interface ApiResource {
  name: string;
  kind: string;
  namespaced: boolean;
}

async function discoverKinds(api: Transport, flowGroups: readonly string[]): Promise<ConsoleKind[]> {
  const { groups } = await api.json<{ groups: { name: string; preferredVersion: { version: string } }[] }>({
    method: 'GET',
    path: '/apis',
  });
  const found = await Promise.all(
    groups.map(async ({ name: group, preferredVersion }): Promise<ConsoleKind[]> => {
      const own = ALL_KIND_NAMES.filter((each) => each.group === group);
      const isTaskFlow = own.length === 0;
      if (isTaskFlow && !flowGroups.includes(group)) return [];
      const { version } = own[0] ?? preferredVersion;
      return (await listResources(api, `/apis/${group}/${version}`))
        .filter(({ name }) => (isTaskFlow ? !name.includes('/') : own.some(({ plural }) => plural === name)))
        .map(({ name, kind, namespaced }) => ({
          group,
          version,
          kind,
          plural: name,
          isNamespaced: namespaced,
          isTaskFlow,
          isRescue: isTaskFlow && isRescueKind({ kind }),
        }));
    }),
  );
  return found.flat();
}

async function listResources(api: Transport, path: string): Promise<ApiResource[]> {
  try {
    return (await api.json<{ resources: ApiResource[] }>({ method: 'GET', path })).resources;
  } catch (error) {
    if (error instanceof KubeError && error.code === 404) return [];
    throw error;
  }
}
