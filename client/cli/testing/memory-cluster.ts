/** An API server on loopback that keeps objects in memory, for tests of whole commands. It validates nothing. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { KindName } from '../../../api/core/kind-descriptor.js';
import { ALL_KIND_NAMES } from '../../../api/kind-names.js';
import { KIT_LABEL } from '../../../api/task-flow/annotations.js';
import type { KubeObject, TypedObject } from '../../../kube/object.js';
import { typeOfKind } from '../core/kind-words.js';

type ServedKind = Pick<KindName, 'group' | 'version' | 'kind' | 'plural' | 'scope'>;

const operatorKind = (kind: string): KindName => {
  const word = kind.toLowerCase();
  return {
    group: 'toys.example',
    version: 'v1',
    kind,
    plural: `${word}s`,
    word,
    words: `${word}s`,
    scope: 'Namespaced',
  };
};
export const FLOW_KIND = operatorKind('Cache');
export const RESCUE_KIND = operatorKind('Rescue');
const CRD_KIND: ServedKind = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  scope: 'Cluster',
};
const CONFIG_MAP_KIND: ServedKind = {
  group: '',
  version: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  scope: 'Namespaced',
};
const SERVED: readonly ServedKind[] = [...ALL_KIND_NAMES, FLOW_KIND, RESCUE_KIND, CRD_KIND, CONFIG_MAP_KIND];

const apiVersionOf = ({ group, version }: ServedKind): string =>
  group === '' ? version : `${group}/${version}`;

export interface MemoryCluster {
  kubeconfig: string;
  user: { username: string; groups: string[] };
  /** Requests whose URL matches are answered with 403. */
  forbidden: RegExp | undefined;
  /** The bodies of all creates and patches. A patch is not applied. */
  writes: KubeObject[];
  /** Creates or replaces an object. The default namespace is `shop`. */
  put(kind: KindName, name: string, content?: { metadata?: object; [field: string]: unknown }): void;
  remove(kind: KindName, name: string): void;
  countWatches(): number;
  /** Ends the open watches, as a restart of the API server does. */
  dropWatches(): void;
  close(): Promise<void>;
}

export async function startMemoryCluster(): Promise<MemoryCluster> {
  const objects = new Map<string, TypedObject>();
  const watches = new Map<ServerResponse, (object: TypedObject) => boolean>();
  let version = 0;

  function store(object: TypedObject, type: 'MODIFIED' | 'DELETED'): void {
    const uid = [object.apiVersion, object.kind, object.metadata.namespace, object.metadata.name].join('/');
    const stored = { ...object, metadata: { ...object.metadata, uid, resourceVersion: String(++version) } };
    if (type === 'DELETED') objects.delete(uid);
    else objects.set(uid, stored);
    for (const [response, matches] of watches)
      if (matches(stored)) response.write(`${JSON.stringify({ type, object: stored })}\n`);
  }

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const refuse = (code: number, reason: string): object => {
      response.statusCode = code;
      return { kind: 'Status', status: 'Failure', code, reason, message: `${pathname}: ${reason}` };
    };
    if (cluster.forbidden?.test(request.url ?? '') === true) return refuse(403, 'Forbidden');
    if (pathname.endsWith('/selfsubjectreviews')) return { status: { userInfo: cluster.user } };
    const [, apiVersion, namespace, plural, name] =
      /^\/apis?\/((?:[^/]*\.[^/]*\/)?[^/]+)(?:\/namespaces\/([^/]+))?(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(
        pathname,
      ) ?? [];
    const kinds = SERVED.filter((kind) => apiVersionOf(kind) === apiVersion);
    if (plural === undefined)
      return {
        resources: kinds.map(({ kind, plural: its, scope }) => ({
          name: its,
          kind,
          namespaced: scope === 'Namespaced',
        })),
      };
    const kind = kinds.find((each) => each.plural === plural)?.kind;
    const wanted = name ?? searchParams.get('fieldSelector')?.replace('metadata.name=', '');
    const [label, value] = searchParams.get('labelSelector')?.split('=') ?? [];
    const matches = ({ metadata, ...type }: TypedObject): boolean =>
      type.apiVersion === apiVersion &&
      type.kind === kind &&
      (namespace === undefined || metadata.namespace === namespace) &&
      (wanted === undefined || metadata.name === wanted) &&
      (label === undefined || metadata.labels?.[label] === value);
    if (searchParams.has('watch')) {
      response.flushHeaders();
      watches.set(response, matches);
      await once(response, 'close');
      watches.delete(response);
      return undefined;
    }
    if (request.method !== 'GET') cluster.writes.push((await json(request)) as KubeObject);
    if (request.method === 'POST') return cluster.writes.at(-1);
    const items = [...objects.values()].filter(matches);
    return name === undefined
      ? { metadata: { resourceVersion: String(version) }, items }
      : (items[0] ?? refuse(404, 'NotFound'));
  }

  const server = createServer((request, response) => {
    response.setHeader('content-type', 'application/json');
    void serve(request, response).then((body) => body !== undefined && response.end(JSON.stringify(body)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const dir = await mkdtemp(join(tmpdir(), 'drover-cli-'));
  const toObject = (kind: KindName, name: string, content: { metadata?: object } = {}): TypedObject => ({
    ...typeOfKind(kind),
    ...content,
    metadata: { name, ...(kind.scope === 'Namespaced' && { namespace: 'shop' }), ...content.metadata },
  });
  const cluster: MemoryCluster = {
    kubeconfig: join(dir, 'kubeconfig'),
    user: { username: 'viewer', groups: [] },
    forbidden: undefined,
    writes: [],
    put: (kind, name, content) => store(toObject(kind, name, content), 'MODIFIED'),
    remove: (kind, name) => store(toObject(kind, name), 'DELETED'),
    countWatches: () => watches.size,
    dropWatches() {
      for (const response of watches.keys()) response.end();
      watches.clear();
    },
    async close() {
      server.closeAllConnections();
      server.close();
      await rm(dir, { recursive: true });
    },
  };
  store(buildCrd(FLOW_KIND, 'flows'), 'MODIFIED');
  store(buildCrd(RESCUE_KIND, 'rescue'), 'MODIFIED');
  await writeFile(cluster.kubeconfig, buildKubeconfig((server.address() as AddressInfo).port));
  return cluster;
}

const buildCrd = ({ group, version, kind, plural, scope }: KindName, role: string): TypedObject => ({
  apiVersion: apiVersionOf(CRD_KIND),
  kind: CRD_KIND.kind,
  metadata: { name: `${plural}.${group}`, labels: { [KIT_LABEL]: role } },
  spec: {
    group,
    scope,
    names: { kind, plural },
    versions: [
      {
        name: version,
        storage: true,
        additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }],
      },
    ],
  },
});

const buildKubeconfig = (port: number): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      { name: 'memory', cluster: { server: `http://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true } },
    ],
    users: [{ name: 'memory', user: {} }],
    contexts: [{ name: 'memory', context: { cluster: 'memory', user: 'memory', namespace: 'shop' } }],
    'current-context': 'memory',
  });
