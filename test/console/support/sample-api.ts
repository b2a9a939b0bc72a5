/**
 * An API server and a state server with fixed data and a fixed time, for screenshots and for states that a real cluster
 * does not produce on demand. The other tests in this folder check the same requests against the real servers.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ALL_KINDS } from '../../../api/kinds.js';
import {
  SAMPLE_FLOW_KINDS,
  SAMPLE_MIGRATION_RESULTS,
  SAMPLE_NOW,
} from '../../../api/testing/sample-objects.js';
import { serveConsole, type ConsoleSettings } from '../../../components/console/server/serve.js';
import { createSignInLink } from '../../../components/console/server/sign-in-link.js';
import { KubeConfig } from '../../../kube/client-node.js';
import type { KubeObject } from '../../../kube/object.js';
import { readTextBody } from '../../../runtime/http-server.js';
import { SAMPLE_JOB_LOG, SAMPLE_POD } from './incident-samples.js';
import { SAMPLE_LOG, SAMPLE_PLAN_TEXT, sampleEvents } from './samples.js';

const KEY = 'k'.repeat(32);
const FLOW_COLUMNS = [
  { name: 'Status', type: 'string', jsonPath: '.status.status', priority: 0 },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.conditions[?(@.type=="Progressing")].reason',
    priority: 1,
  },
];
const KINDS = [
  ...ALL_KINDS,
  ...SAMPLE_FLOW_KINDS.map((kind) => ({ ...kind, scope: 'Namespaced', columns: FLOW_COLUMNS })),
];
type Kind = (typeof KINDS)[number];

/** Evaluates the two forms of JSONPath that printer columns use. */
function readColumn(object: unknown, path: string): unknown {
  const [, type, field] = /conditions\[\?\(@\.type=="(\w+)"\)\]\.(\w+)/.exec(path) ?? [];
  const read = (keys: string) =>
    keys
      .replaceAll(/\[(\d+)\]/g, '.$1')
      .split('.')
      .slice(1)
      .reduce((value, key) => (value as Record<string, unknown>)?.[key], object);
  if (type === undefined) return read(path) ?? null;
  return (
    (read('.status.conditions') as Record<string, string>[])?.find((each) => each.type === type)?.[field] ??
    null
  );
}

const toTable = ({ columns }: Kind, objects: KubeObject[]) => ({
  metadata: { resourceVersion: '1' },
  columnDefinitions: [{ name: 'Name' }, ...columns],
  rows: objects.map((object) => ({
    cells: [object.metadata.name, ...columns.map(({ jsonPath }) => readColumn(object, jsonPath))],
    object: { metadata: object.metadata },
  })),
});

function notFound(response: ServerResponse) {
  response.statusCode = 404;
  return { kind: 'Status', reason: 'NotFound', message: 'not found', details: { name: 'object' } };
}

interface RecordedRequest {
  method: string;
  url: string;
  headers: IncomingMessage['headers'];
  body: string;
}

export type SampleConsole = Awaited<ReturnType<typeof serveSampleConsole>>;

/** Starts the console's server, in this process, in front of a mock with these objects. */
export async function serveSampleConsole(initial: object[], settings: Partial<ConsoleSettings> = {}) {
  let objects = initial as KubeObject[];
  const watchers = new Map<ServerResponse, (object: KubeObject) => void>();
  const requests: RecordedRequest[] = [];
  /** A test may answer a request itself, by returning true. */
  const hooks = { intercept: (_request: IncomingMessage, _response: ServerResponse): boolean => false };

  function readCollection(
    { headers }: IncomingMessage,
    response: ServerResponse,
    { pathname, searchParams }: URL,
  ) {
    const [, group, namespace, plural, path] =
      /^\/apis\/([^/]+)\/[^/]+(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?$/.exec(pathname) as string[];
    const kind = KINDS.find((each) => each.group === group && each.plural === plural);
    const [, name = path] = /^metadata.name=(.*)/.exec(searchParams.get('fieldSelector') ?? '') ?? [];
    const matches = ({ kind: own, apiVersion, metadata }: KubeObject) =>
      own === kind.kind &&
      apiVersion.startsWith(group) &&
      (namespace ?? metadata.namespace) === metadata.namespace &&
      (name ?? metadata.name) === metadata.name &&
      metadata.labels?.[searchParams.get('labelSelector')?.replace('!', '')] === undefined;
    const isTable = headers.accept.includes('Table');
    const items = objects.filter(matches);
    if (path !== undefined) return items[0] ?? notFound(response);
    if (!searchParams.has('watch'))
      return isTable ? toTable(kind, items) : { metadata: { resourceVersion: '1' }, items };
    const send = (object: KubeObject) =>
      response.write(
        `${JSON.stringify({ type: 'MODIFIED', object: isTable ? toTable(kind, [object]) : object })}\n`,
      );
    watchers.set(response, (object) => matches(object) && send(object));
    response.once('close', () => watchers.delete(response));
    return undefined;
  }

  /** Returns the body, or undefined for a watch. */
  function answer(request: IncomingMessage, response: ServerResponse): unknown {
    const url = new URL(request.url, 'http://mock');
    const { pathname: path } = url;
    if (path === '/readyz') return 'ok';
    if (path === '/version') return {};
    if (path === '/apis')
      return {
        groups: [
          ...new Map(
            KINDS.map(({ group, version }) => [group, { name: group, preferredVersion: { version } }]),
          ).values(),
        ],
      };
    if (/^\/apis\/[^/]+\/[^/]+$/.test(path))
      return {
        resources: KINDS.filter(({ group }) => path.includes(`/${group}/`)).map(
          ({ kind, plural, scope }) => ({ kind, name: plural, namespaced: scope === 'Namespaced' }),
        ),
      };
    if (path.endsWith('selfsubjectreviews'))
      return { status: { userInfo: { username: 'on-call', groups: ['on-duty'] } } };
    if (path.endsWith('selfsubjectrulesreviews'))
      return {
        status: { incomplete: false, resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] },
      };
    if (path.endsWith('selfsubjectaccessreviews')) return { status: { allowed: true } };
    if (request.method !== 'GET') return {};
    if (path.endsWith('/drover-journal')) return notFound(response);
    if (path.endsWith('/pods')) return { items: [SAMPLE_POD] };
    if (path.includes('/pods/')) return SAMPLE_JOB_LOG;
    if (path.endsWith('/plan-text')) return SAMPLE_PLAN_TEXT;
    if (path.startsWith('/ops/')) return request.url.endsWith('plan-1/log/out?offset=0') ? SAMPLE_LOG : '';
    if (path.includes('/configmaps/')) return { data: SAMPLE_MIGRATION_RESULTS };
    if (path.endsWith('/events'))
      return url.searchParams.has('watch')
        ? undefined
        : { metadata: { resourceVersion: '1' }, items: sampleEvents() };
    return readCollection(request, response, url);
  }

  const mock = createServer((request, response) => {
    void readTextBody(request, Infinity).then((body) => {
      requests.push({ method: request.method, url: request.url, headers: request.headers, body });
      response.setHeader('date', new Date(SAMPLE_NOW).toUTCString());
      if (hooks.intercept(request, response)) return;
      const reply = answer(request, response);
      if (reply === undefined) response.flushHeaders();
      else response.end(typeof reply === 'string' ? reply : JSON.stringify(reply));
    });
  });
  await once(mock.listen(0, '127.0.0.1'), 'listening');
  const server = `http://127.0.0.1:${(mock.address() as AddressInfo).port}`;
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromClusterAndUser(
    { name: 'mock', server, skipTLSVerify: true },
    { name: 'local', token: 'local-token' },
  );
  const running = await serveConsole({
    host: '127.0.0.1',
    port: 0,
    kubeConfig,
    clusterName: 'dr-hub',
    key: KEY,
    methods: ['link', 'token'],
    flowGroups: [SAMPLE_FLOW_KINDS[0].group],
    temporalUiUrl: 'https://temporal.example.com',
    stateServer: () => Promise.resolve({ url: server, token: 'state-token' }),
    log: { info: () => undefined, warn: () => undefined },
    ...settings,
  });
  return {
    url: running.url,
    hooks,
    requests,
    link: (path?: string) => createSignInLink({ url: running.url, key: KEY, path, now: settings.now?.() }),
    writes: () => requests.filter(({ method, url }) => method !== 'GET' && !/selfsubject|dryRun/.test(url)),
    watchCount: () => watchers.size,
    /** Replaces the object that has this UID. */
    update(changed: object) {
      const object = changed as KubeObject;
      objects = objects.map((each) => (each.metadata.uid === object.metadata.uid ? object : each));
      for (const notify of watchers.values()) notify(object);
    },
    disconnect: () => mock.closeAllConnections(),
    async close() {
      await running.close();
      mock.close();
      mock.closeAllConnections();
    },
  };
}
