/** The HTTP server of a simulator process. It serves the settings to tests and the storage to the peer. */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { errorMessage } from '../../api/core/errors.js';
import type { SimSettingsHolder } from './settings.js';
import type { SimStorage } from './volumes.js';

interface Reply {
  status: number;
  body?: unknown;
}

/** Listens on the loopback interface. */
export async function startSimServer(
  port: number,
  settings: SimSettingsHolder,
  storage?: SimStorage,
): Promise<Server> {
  const server = createServer((request, response) => {
    void handle(request, settings, storage)
      .catch((error: unknown): Reply => ({ status: 400, body: { error: errorMessage(error) } }))
      .then(({ status, body }) => {
        response.writeHead(status);
        response.end(Buffer.isBuffer(body) ? body : JSON.stringify(body ?? {}));
      });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  return server;
}

async function handle(
  request: IncomingMessage,
  settings: SimSettingsHolder,
  storage?: SimStorage,
): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://127.0.0.1');
  const [, area = '', id = '', part] = pathname.split('/');
  if (area === 'healthz') return { status: 200 };
  if (area === 'knobs') {
    if (request.method === 'GET') return { status: 200, body: settings.now };
    const text = (await readBody(request)).toString('utf8');
    return { status: 200, body: settings.change(JSON.parse(text) as Record<string, unknown>) };
  }
  if (area !== 'storage' || storage === undefined) return { status: 404 };
  if (settings.now.storagePartition) return { status: 503 };
  return handleStorage(storage, request, { id, part, from: Number(searchParams.get('from')) });
}

async function handleStorage(
  storage: SimStorage,
  request: IncomingMessage,
  { id, part, from }: { id: string; part: string | undefined; from: number },
): Promise<Reply> {
  if (request.method === 'POST')
    return { status: (await storage.receive(id, from, await readBody(request))) ? 200 : 409 };
  if (request.method === 'DELETE') {
    await storage.removeReplica(id);
    return { status: 200 };
  }
  const state = await storage.describeForPeer(id);
  if (state === undefined) return { status: 404 };
  return { status: 200, body: part === 'content' ? await storage.content(id) : state };
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}
