/** A loopback API server with pods. Its channels follow the handlers of the kubelet's streaming server. */
import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';
import type { WebSocket } from 'ws';
import { createEndpointClient } from '../../../../kube/client.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { FRAME, encodeFrame, readFrames, streamIdOf } from '../../../../kube/pods/spdy.js';
import { listen } from '../../actions/http/testing/requests.js';

export interface PodSession {
  url: URL;
  pod: string;
  user: unknown;
  /** Resolves when the client has closed the connection. */
  closed: Promise<unknown>;
  send: (channel: number, data: string | Buffer) => void;
  /** Channel 255 stands for the end of the input. */
  onData: (listener: (channel: number, data: Buffer) => void) => void;
  exit: (code: number) => void;
  close: () => void;
  breakConnection: () => void;
}

export interface PodApi {
  kube: KubeClient;
  objects: KubeObject[];
  sessions: PodSession[];
  /** The response to the next upgrades, instead of a session. */
  refusal?: { code: number; message: string };
}

const KINDS: Record<string, string> = {
  pods: 'Pod',
  secrets: 'Secret',
  services: 'Service',
  endpointslices: 'EndpointSlice',
};

export const runningPod = (name: string, { isReady = true, spec = {}, labels = {} } = {}): KubeObject => ({
  kind: 'Pod',
  metadata: { name, namespace: 'plans', labels },
  spec: { nodeName: 'node', containers: [{ name: 'main' }], ...spec },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
    containerStatuses: [{ name: 'main', state: { running: {} } }],
  },
});

/** A list ignores its selector, except for `role=VALUE`. */
export async function servePodApi(
  objects: KubeObject[],
  onSession: (session: PodSession) => void,
): Promise<PodApi> {
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const [code, answer] = respond(
        objects,
        request.url ?? '',
        body === '' ? undefined : (JSON.parse(body) as KubeObject),
      );
      return response.writeHead(code).end(JSON.stringify(answer));
    });
  });
  const endpoint = {
    server: await listen(server),
    authenticate: () => Promise.resolve({ headers: {}, dispatcher: undefined }),
  };
  const api: PodApi = { kube: createEndpointClient(endpoint).as({ user: 'plan' }), objects, sessions: [] };
  const webSockets = new WebSocketServer({ noServer: true });
  server.on('upgrade', (request, socket, head) => {
    const url = new URL(request.url ?? '', endpoint.server);
    const begin = (channels: SessionChannels): void => {
      const exit = (code: number): void => {
        const causes = [{ reason: 'ExitCode', message: String(code) }];
        channels.send(
          3,
          JSON.stringify(code === 0 ? { status: 'Success' } : { status: 'Failure', details: { causes } }),
        );
        channels.close();
      };
      const session = {
        ...channels,
        url,
        pod: url.pathname.split('/').at(-2) ?? '',
        closed: new Promise((resolve) => socket.once('close', resolve)),
        user: request.headers['impersonate-user'],
        exit,
        breakConnection: () => socket.end(),
      };
      api.sessions.push(session);
      onSession(session);
    };
    socket.on('error', () => undefined);
    const { refusal } = api;
    if (refusal !== undefined)
      socket.end(`HTTP/1.1 ${refusal.code} Refused\r\nconnection: close\r\n\r\n${JSON.stringify(refusal)}`);
    else if (request.headers.upgrade === 'SPDY/3.1') begin(acceptSpdy(socket));
    else webSockets.handleUpgrade(request, socket, head, (webSocket) => begin(acceptWebSocket(webSocket)));
  });
  return api;
}

type SessionChannels = Pick<PodSession, 'send' | 'onData' | 'close'>;

const acceptWebSocket = (socket: WebSocket): SessionChannels => ({
  send: (channel, data) => socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(data)])),
  onData: (listener) => socket.on('message', (data: Buffer) => listener(data.readUInt8(0), data.subarray(1))),
  close: () => socket.close(1000),
});

function acceptSpdy(socket: Duplex): SessionChannels {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: SPDY/3.1\r\n\r\n');
  readFrames(
    socket,
    ({ head, body }) => head === FRAME.open && socket.write(encodeFrame({ head: FRAME.reply, body })),
  );
  return {
    send: (channel, data) =>
      socket.write(encodeFrame({ head: streamIdOf(channel), body: Buffer.from(data) })),
    onData: (listener) =>
      readFrames(
        socket,
        ({ head, body, isLast }) => head === streamIdOf(0) && listener(isLast ? 255 : 0, body),
      ),
    close: () => socket.end(),
  };
}

function respond(objects: KubeObject[], url: string, written: KubeObject | undefined): [number, object] {
  const [, plural, name = written?.metadata.name] =
    /\/namespaces\/[^/]+\/(\w+)(?:\/([^?]+))?/.exec(url) ?? [];
  if (plural === undefined)
    return [
      200,
      {
        resources: Object.entries(KINDS).map(([resource, kind]) => ({
          name: resource,
          kind,
          namespaced: true,
        })),
      },
    ];
  const items = objects.filter(({ kind }) => kind === KINDS[plural]);
  const [, role] = /labelSelector=role%3D(\w+)/.exec(url) ?? [];
  const selected = items.filter(({ metadata }) => role === undefined || metadata.labels?.role === role);
  if (name === undefined) return [200, { metadata: {}, items: selected }];
  const found = items.find(({ metadata }) => metadata.name === name);
  if (written === undefined) return found === undefined ? [404, { reason: 'NotFound' }] : [200, found];
  const { resourceVersion } = written.metadata;
  if (found?.metadata.resourceVersion !== resourceVersion)
    return [409, { reason: resourceVersion === undefined ? 'AlreadyExists' : 'Conflict' }];
  if (found === undefined) objects.push(written);
  const stored = Object.assign(found ?? written, { data: written.data });
  stored.metadata.resourceVersion = String(Number(resourceVersion ?? 0) + 1);
  return [200, stored];
}
