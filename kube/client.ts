import {
  pickCallOptions,
  collectionOf,
  buildDeleteBody,
  buildListQuery,
  buildWriteQuery,
} from './call-options.js';
import type { GetOptions, WriteOptions, DeleteOptions, ListOptions } from './call-options.js';
import type { ChannelOptions, Channels } from './pods/channels.js';
import { createDiscovery } from './discovery.js';
import type { DiscoveredGroups, Discovery, ResolveOptions, ResourceType } from './discovery.js';
import { isNotFound, KubeError } from './error.js';
import type { KubeMeta, KubeObject, ObjectKey } from './object.js';
import { createServerClock } from './server-clock.js';
import { toConflictIfStale } from './stale-patch.js';
import { createTransport } from './transport.js';
import type { Endpoint, RawRequest, Transport, TransportOptions } from './transport.js';
import { readWatch } from './watch.js';
import type { WatchEvent } from './watch.js';

export type {
  CallOptions,
  FieldValidation,
  WriteOptions,
  DeleteOptions,
  ListOptions,
} from './call-options.js';

export type PatchKind = 'merge' | 'json' | 'apply' | 'strategic';

const PATCH_TYPES: Record<PatchKind, string> = {
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
  strategic: 'application/strategic-merge-patch+json',
};

const METADATA_LIST = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';

/** A page of objects. */
export interface KubeList<T> {
  metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number };
  items: T[];
  /** Response size. */
  bytes?: number;
}

/** The identity to impersonate (docs/plans/permissions.md#the-identity-of-actions). */
export interface Impersonation {
  user: string;
  groups?: string[];
  uid?: string;
  /** The user's extra fields, with lowercase keys. They carry credentials for an aggregated API. */
  extra?: Record<string, string>;
}

/** A client for objects of any kind, as plain JSON. Every method throws `KubeError` unless documented otherwise. */
export interface KubeClient {
  readonly server: string;
  /**
   * The API server's time in Unix milliseconds, estimated from its recent responses. Uses the local clock before the
   * first response. Compare server-written timestamps with this, never with `Date.now()`.
   */
  now(): number;
  resolve(apiVersion: string, kind: string, options?: ResolveOptions): Promise<ResourceType>;
  /** Returns undefined if the object does not exist. A missing *kind* still throws. */
  get<T = KubeObject>(key: ObjectKey, options?: GetOptions): Promise<T | undefined>;
  list<T = KubeObject>(
    type: { apiVersion: string; kind: string },
    options?: ListOptions,
  ): Promise<KubeList<T>>;
  create<T = KubeObject>(object: KubeObject, options?: WriteOptions): Promise<T>;
  replace<T = KubeObject>(object: KubeObject, options?: WriteOptions): Promise<T>;
  /** A patch that sets an outdated resourceVersion throws a Conflict, even if it no longer applies. */
  patch<T = KubeObject>(
    key: ObjectKey,
    patch: unknown,
    options: WriteOptions & { kind: PatchKind; force?: boolean },
  ): Promise<T>;
  /** Returns false if the object did not exist. */
  delete(key: ObjectKey, options?: DeleteOptions): Promise<boolean>;
  /** Yields events starting at a resourceVersion, until the server or the signal ends the watch. */
  watch<T = KubeObject>(
    type: { apiVersion: string; kind: string },
    options: ListOptions & { resourceVersion: string; timeoutSeconds?: number },
  ): AsyncGenerator<WatchEvent<T>>;
  /** Sends an arbitrary request, for operations that have no method of their own (reviews, logs). */
  raw<T>(request: RawRequest): Promise<T>;
  /** Returns the response body as text, truncated to `limitBytes`. */
  text(request: RawRequest, limitBytes: number): Promise<string>;
  /** Opens the channels of a pod's subresource. */
  connect(
    pod: { namespace: string; name: string },
    subresource: 'exec' | 'portforward',
    options: ChannelOptions & { query: URLSearchParams },
  ): Promise<Channels>;
  /** Returns a client for the same cluster that impersonates another user. */
  as(impersonation: Impersonation): KubeClient;
  /**
   * Returns a client for another cluster whose API this server proxies under a path. Its requests impersonate the given
   * identity.
   *
   * @param name the cluster's name in error messages
   */
  behind(path: string, options: { name: string; as: Impersonation }): KubeClient;
}

export function createEndpointClient(
  endpoint: Endpoint,
  options?: TransportOptions,
  groups?: DiscoveredGroups,
): KubeClient {
  const transport = createTransport(endpoint, options);
  return buildClient(transport, createDiscovery(transport, groups), {});
}

/** Creates a transport for an API that is proxied under a path of another transport. */
function createProxiedTransport(
  transport: Transport,
  path: string,
  options: { name: string; headers: Record<string, string | string[]> },
): Transport {
  const clock = createServerClock();
  const toProxiedRequest = (raw: RawRequest): RawRequest => ({
    ...raw,
    clock,
    path: path + raw.path,
    headers: { ...options.headers, ...raw.headers },
  });
  const prefixError = (error: unknown): unknown => {
    // Callers that get an object rely on an unwrapped NotFound.
    if (!(error instanceof KubeError) || error.code === 404) return error;
    const { code, reason, retryAfterMs, details } = error;
    return new KubeError(`${options.name}: ${error.message}`, {
      code,
      reason,
      ...(retryAfterMs !== undefined && { retryAfterMs }),
      ...(details !== undefined && { details }),
      cause: error,
    });
  };
  return {
    server: transport.server + path,
    now: () => clock.now(),
    json: <T>(raw: RawRequest) =>
      transport.json<T>(toProxiedRequest(raw)).catch((error: unknown) => {
        throw prefixError(error);
      }),
    sized: <T>(raw: RawRequest) =>
      transport.sized<T>(toProxiedRequest(raw)).catch((error: unknown) => {
        throw prefixError(error);
      }),
    connect: (raw, channelOptions) => transport.connect(toProxiedRequest(raw), channelOptions),
    stream: (raw) =>
      transport.stream(toProxiedRequest(raw)).catch((error: unknown) => {
        throw prefixError(error);
      }),
  };
}

function impersonationHeaders({
  user,
  groups,
  uid,
  extra = {},
}: Impersonation): Record<string, string | string[]> {
  if (user.trim() === '') throw new Error('impersonation requires a non-empty user name');
  return {
    'impersonate-user': user,
    ...(groups?.length && { 'impersonate-group': groups }),
    ...(uid !== undefined && { 'impersonate-uid': uid }),
    ...Object.fromEntries(Object.entries(extra).map(([key, value]) => [`impersonate-extra-${key}`, value])),
  };
}

function buildClient(
  transport: Transport,
  discovery: Discovery,
  identity: Record<string, string | string[]>,
): KubeClient {
  const requester = createRequester(transport, discovery, identity);
  return {
    server: transport.server,
    now: () => transport.now(),
    resolve: (apiVersion, kind, options) => discovery.resolve(apiVersion, kind, options),
    ...createReadMethods(requester),
    ...createWriteMethods(requester),
    async connect(pod, subresource, { query, ...options }) {
      const path = await requester.pathOf(
        { apiVersion: 'v1', kind: 'Pod', ...pod },
        options.signal,
        subresource,
      );
      return transport.connect(
        { method: 'GET', path: `${path}?${query.toString()}`, headers: identity },
        options,
      );
    },
    as: (impersonation) =>
      buildClient(transport, discovery, { ...identity, ...impersonationHeaders(impersonation) }),
    behind(path, { name, as }) {
      const proxied = createProxiedTransport(transport, path, {
        name,
        headers: { ...identity, ...impersonationHeaders(as) },
      });
      return buildClient(proxied, createDiscovery(proxied), {});
    },
  };
}

/** Identifies a collection or an object in the API. */
interface ResourceLocation {
  apiVersion: string;
  kind: string;
  namespace?: string;
  name?: string;
}

/** Sends requests as one identity. */
interface Requester {
  identity: Record<string, string | string[]>;
  transport: Transport;
  pathOf: (location: ResourceLocation, signal?: AbortSignal, subresource?: string) => Promise<string>;
  json: <T>(raw: RawRequest) => Promise<T>;
  /** For `catch`: the discovery cache may be stale, so this throws KindNotFound if the kind no longer exists. */
  explainFailure: (location: ResourceLocation, signal?: AbortSignal) => (error: unknown) => Promise<never>;
  /** Sends a request to the API path of a kind. */
  at: <T>(location: ResourceLocation, request: Omit<RawRequest, 'path'>, subresource?: string) => Promise<T>;
}

function createRequester(
  transport: Transport,
  discovery: Discovery,
  identity: Requester['identity'],
): Requester {
  const json: Requester['json'] = (raw) =>
    transport.json({ ...raw, headers: { ...identity, ...raw.headers } });

  async function pathOf(
    location: ResourceLocation,
    signal?: AbortSignal,
    subresource?: string,
  ): Promise<string> {
    const type = await discovery.resolve(location.apiVersion, location.kind, { signal });
    const root = type.apiVersion.includes('/') ? `/apis/${type.apiVersion}` : `/api/${type.apiVersion}`;
    const scope =
      type.namespaced && location.namespace !== undefined
        ? `/namespaces/${encodeURIComponent(location.namespace)}`
        : '';
    const name = location.name === undefined ? '' : `/${encodeURIComponent(location.name)}`;
    return `${root}${scope}/${type.plural}${name}${subresource === undefined ? '' : `/${subresource}`}`;
  }

  const explainFailure: Requester['explainFailure'] =
    ({ apiVersion, kind }, signal) =>
    async (error) => {
      if (error instanceof KubeError && error.reason === 'UnknownPath')
        await discovery.resolve(apiVersion, kind, { refresh: true, signal });
      throw error;
    };

  return {
    identity,
    transport,
    pathOf,
    explainFailure,
    json,
    async at<T>(
      location: ResourceLocation,
      request: Omit<RawRequest, 'path'>,
      subresource?: string,
    ): Promise<T> {
      const path = await pathOf(location, request.signal, subresource);
      return json<T>({ ...request, path }).catch(explainFailure(location, request.signal));
    },
  };
}

function createReadMethods({
  identity,
  transport,
  pathOf,
  explainFailure,
  json,
  at,
}: Requester): Pick<KubeClient, 'get' | 'list' | 'watch' | 'raw' | 'text'> {
  return {
    async get(key, options) {
      try {
        return await at(key, { method: 'GET', ...pickCallOptions(options) }, options?.subresource);
      } catch (error) {
        if (isNotFound(error)) return undefined;
        throw error;
      }
    },
    async list<T>(type: { apiVersion: string; kind: string }, options?: ListOptions) {
      const { value: page, bytes } = await transport
        .sized<Omit<KubeList<T>, 'items'> & { items: T[] | null }>({
          method: 'GET',
          path: await pathOf(collectionOf(type, options), options?.signal),
          query: buildListQuery(options),
          headers: { ...identity, ...(options?.metadataOnly === true && { accept: METADATA_LIST }) },
          ...(options?.maxBytes !== undefined && { maxBytes: options.maxBytes }),
          ...pickCallOptions(options),
        })
        .catch(explainFailure(type, options?.signal));
      // An empty metadata list has null items.
      return { ...page, items: page.items ?? [], bytes };
    },
    async *watch<T>(
      type: { apiVersion: string; kind: string },
      options: ListOptions & { resourceVersion: string; timeoutSeconds?: number },
    ): AsyncGenerator<WatchEvent<T>> {
      const body = await transport.stream({
        method: 'GET',
        path: await pathOf(collectionOf(type, options), options.signal),
        query: {
          ...buildListQuery(options),
          watch: true,
          allowWatchBookmarks: true,
          timeoutSeconds: options.timeoutSeconds ?? 290,
        },
        headers: identity,
        // The server sends a bookmark about once a minute, so silence for longer means a dead connection.
        timeoutMs: options.timeoutMs ?? 90_000,
        ...(options.signal !== undefined && { signal: options.signal }),
      });
      yield* readWatch<T>(body, options.signal);
    },
    raw: (raw) => json(raw),
    async text(raw, limitBytes) {
      const body = await transport.stream({ ...raw, headers: { ...identity, ...raw.headers } });
      const chunks: Buffer[] = [];
      let size = 0;
      for await (const chunk of body) {
        chunks.push(chunk as Buffer);
        size += (chunk as Buffer).length;
        if (size >= limitBytes) break;
      }
      return Buffer.concat(chunks).subarray(0, limitBytes).toString('utf8');
    },
  };
}

function createWriteMethods({ at }: Requester): Pick<KubeClient, 'create' | 'replace' | 'patch' | 'delete'> {
  return {
    async create(object, options) {
      const { name: _, ...location } = keyOf(object);
      return at(location, {
        method: 'POST',
        query: buildWriteQuery(options),
        body: object,
        ...pickCallOptions(options),
      });
    },
    async replace(object, options) {
      return at(
        keyOf(object),
        { method: 'PUT', query: buildWriteQuery(options), body: object, ...pickCallOptions(options) },
        options?.subresource,
      );
    },
    async patch(key, patch, options) {
      const call = pickCallOptions(options);
      const query = { ...buildWriteQuery(options), ...(options.force === true && { force: true }) };
      const contentType = PATCH_TYPES[options.kind];
      try {
        return await at(
          key,
          { method: 'PATCH', query, body: patch, contentType, ...call },
          options.subresource,
        );
      } catch (error) {
        throw await toConflictIfStale(error, patch, () => at(key, { method: 'GET', ...call }));
      }
    },
    async delete(key, options) {
      try {
        await at(key, { method: 'DELETE', body: buildDeleteBody(options), ...pickCallOptions(options) });
        return true;
      } catch (error) {
        if (isNotFound(error)) return false;
        throw error;
      }
    },
  };
}

/** Returns the key of an object, which must have apiVersion and kind set. */
export function keyOf(object: KubeObject): ObjectKey {
  const meta: KubeMeta = object.metadata;
  if (object.apiVersion === undefined || object.kind === undefined) {
    throw new Error(`object "${meta.name}" has no apiVersion or kind`);
  }
  return {
    apiVersion: object.apiVersion,
    kind: object.kind,
    name: meta.name,
    ...(meta.namespace !== undefined && { namespace: meta.namespace }),
  };
}
