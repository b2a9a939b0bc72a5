/** The HTTP server of a simulator process. It serves the settings to tests and the storage to the peer. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { buffer, json } from 'node:stream/consumers';
import { errorMessage } from '../../api/core/errors.js';
import type { SimMover, SimTransfer } from './volsync/mover.js';
import type { SimSettingsHolder } from './settings.js';
import type { SimStorage } from './volumes.js';

interface Reply {
  status: number;
  body?: unknown;
}

/** What a managed cluster serves to its peer. */
interface PeerApi {
  storage: SimStorage;
  mover: SimMover;
}

/** Listens on the loopback interface. */
export async function startSimServer(
  port: number,
  settings: SimSettingsHolder,
  api?: PeerApi,
): Promise<Server> {
  const server = createServer((request, response) => {
    void handle(request, settings, api)
      .catch((error: unknown): Reply => ({ status: 400, body: { error: errorMessage(error) } }))
      .then(({ status, body }) => {
        response.writeHead(status);
        response.end(Buffer.isBuffer(body) ? body : JSON.stringify(body ?? {}));
      });
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return server;
}

async function handle(request: IncomingMessage, settings: SimSettingsHolder, api?: PeerApi): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://127.0.0.1');
  const [, area = '', id = '', part] = pathname.split('/');
  if (area === 'healthz') return { status: 200 };
  if (area === 'knobs') {
    if (request.method === 'GET') return { status: 200, body: settings.now };
    return { status: 200, body: settings.change((await json(request)) as Record<string, unknown>) };
  }
  if (!['storage', 'volsync'].includes(area) || api === undefined) return { status: 404 };
  if (settings.now.storagePartition) return { status: 503 };
  if (area === 'volsync') {
    const transfer = (await json(request)) as SimTransfer;
    return { status: (await api.mover.receive(transfer)) ? 200 : 409 };
  }
  return handleStorage(api.storage, request, { id, part, from: Number(searchParams.get('from')) });
}

async function handleStorage(
  storage: SimStorage,
  request: IncomingMessage,
  { id, part, from }: { id: string; part: string | undefined; from: number },
): Promise<Reply> {
  if (request.method === 'POST')
    return { status: (await storage.receive(id, from, await buffer(request))) ? 200 : 409 };
  if (request.method === 'DELETE') {
    await storage.removeReplica(id);
    return { status: 200 };
  }
  const state = await storage.describeForPeer(id);
  if (state === undefined) return { status: 404 };
  return { status: 200, body: part === 'content' ? await storage.content(id) : state };
}
