import { connect } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import type { HTTPAction } from '../../../../api/plan/types.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers, serve, serveTls } from './testing/requests.js';

afterEach(closeServers);

const withService = (onSession: (session: PodSession) => void, ready = true) =>
  servePodApi(
    [
      runningPod('a'),
      { kind: 'Service', metadata: { name: 'api' }, spec: { ports: [{ name: 'web', port: 81 }] } },
      {
        kind: 'EndpointSlice',
        metadata: { name: 'api-1' },
        ports: [{ name: 'web', port: 8080 }],
        endpoints: [{ conditions: { ready }, targetRef: { kind: 'Pod', name: 'a' } }],
      },
    ],
    (session) => {
      for (const channel of [0, 1]) session.send(channel, Buffer.of(0x90, 0x1f));
      onSession(session);
    },
  );

const forwardTo = (url: string) => (session: PodSession) => {
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  session.onData((_, data) => socket.write(data));
  socket
    .on('data', (data) => session.send(0, data))
    .on('close', session.close)
    .on('error', session.close);
};

const call = (http: HTTPAction = {}) => ({
  name: 'call',
  type: 'HTTP',
  http: { service: { name: 'api', port: 81 }, method: 'POST', ...http },
});

it("sends the whole request to the pod's port [S11.8]", async () => {
  const { url, seen } = await serve(({ body }, response) => response.end(body));
  const { kube, sessions } = await withService(forwardTo(url));
  const request = {
    path: '/a/{{ .params.x }}',
    headers: { Authorization: 'Bearer t' },
    body: 'x'.repeat(300_000),
    failWhen: 'size(response.body) != 300000',
  };
  expect((await runStep(kube, call(request), { params: { x: 'b/c' } })).kind).toBe('succeeded');
  expect(seen).toMatchObject([
    { url: '/a/b%2Fc', headers: { authorization: 'Bearer t', host: 'api.plans.svc:81' } },
  ]);
  expect(sessions[0]?.url.search).toBe('?ports=8080');
});

it('verifies the certificate [S11.8]', async () => {
  const { kube } = await withService(forwardTo(await serveTls((_, response) => response.end('ok'))));
  const service = { name: 'api', scheme: 'https' } as const;
  expect(await runStep(kube, call({ service }))).toMatchObject({ reason: 'TLSError', effect: 'None' });
  expect((await runStep(kube, call({ service, insecureSkipVerify: true }))).kind).toBe('succeeded');
});

it('follows no redirect out of the Service [S11.8]', async () => {
  const other = await serve((_, response) => response.end());
  const { url } = await serve((_, response) => response.writeHead(307, { location: other.url }).end());
  const { kube } = await withService(forwardTo(url));
  expect(await runStep(kube, call())).toMatchObject({ reason: 'RedirectRefused' });
  expect(other.seen).toEqual([]);
});

it('names a missing port, and waits for an endpoint [S11.9]', async () => {
  const { kube } = await withService(() => undefined, false);
  expect(await runStep(kube, call())).toMatchObject({ kind: 'retry', reason: 'NoEndpoints' });
  expect((await runStep(kube, call({ service: { name: 'api', port: 'admin' } }))).message).toBe(
    'http.service.port is "admin"; Service plans/api has 81 (web)',
  );
});

it("never takes the API server's status for the Service's [S11.9]", async () => {
  const api = await withService(() => undefined);
  api.refusal = { code: 403, message: 'denied' };
  expect(await runStep(api.kube, call({ successCodes: [403] }))).toMatchObject({
    reason: 'Forbidden',
    effect: 'None',
  });
});

it.each([
  ['connection: close', 'retry'],
  ['content-length: 4', 'succeeded'],
])(
  'when the connection breaks after a response with "%s", the result is %s [S11.9]',
  async (header, kind) => {
    const { kube } = await withService((session) =>
      session.onData(() => {
        session.send(0, `HTTP/1.1 200 OK\r\n${header}\r\n\r\nhalf`);
        session.breakConnection();
      }),
    );
    expect((await runStep(kube, call())).kind).toBe(kind);
  },
);

it.each([
  ['breakConnection', 'retry'],
  ['close', 'succeeded'],
] as const)('after %s in an HTTPS body without a length, the result is %s [S11.9]', async (end, kind) => {
  const url = await serveTls(({ socket }) =>
    socket.write('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nhalf', () =>
      setTimeout(() => (end === 'close' ? socket.end() : sessions[0]?.breakConnection()), 50),
    ),
  );
  const { kube, sessions } = await withService(forwardTo(url));
  const request = call({ service: { name: 'api', scheme: 'https' }, insecureSkipVerify: true });
  expect((await runStep(kube, request)).kind).toBe(kind);
});
