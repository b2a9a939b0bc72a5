/** Stands between one site and the real bucket, and decides the fate of each request. */
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { JournalBucket } from '../../../local/journal-bucket.js';
import { createDirectoryKeySource } from '../../../runtime/encryption/key-folder.js';
import { openKeyring } from '../../../runtime/encryption/keyring.js';
import { decodeRecord } from '../../../runtime/journal/envelope.js';

/** `drop` confirms a request that never arrives, which is how a late copy looks from the bucket. */
export type Fate = 'pass' | 'silent' | 'drop' | [status: number, code: string];

interface BucketRequest {
  method: string;
  name: string;
  headers: IncomingMessage['headers'];
  /** Set for a list. */
  prefix: string | undefined;
  record: unknown;
}

export async function startBucketGate({ env }: Pick<JournalBucket, 'env'>) {
  const upstream = new URL(env.DROVER_JOURNAL_URL);
  const keys = await openKeyring({
    source: createDirectoryKeySource(env.DROVER_JOURNAL_KEYS),
    onFault: () => undefined,
  });
  async function serve(incoming: IncomingMessage, response: ServerResponse) {
    const { method, url: path, headers } = incoming;
    const { pathname, searchParams } = new URL(path, upstream);
    const name = pathname.slice(upstream.pathname.length + 1);
    const body = await buffer(incoming);
    const fate = gate.decide({
      method,
      name,
      headers,
      prefix: searchParams.get('prefix') ?? undefined,
      record: method === 'PUT' ? await decodeRecord(name, body, keys) : undefined,
    });
    if (fate === 'drop') response.end();
    if (Array.isArray(fate))
      response.writeHead(fate[0]).end(`<Error><Code>${fate[1]}</Code><Message>refused</Message></Error>`);
    if (fate !== 'pass') return;
    const [answer] = (await once(request(upstream, { method, path, headers }).end(body), 'response')) as [
      IncomingMessage,
    ];
    answer.pipe(response.writeHead(answer.statusCode, answer.headers));
  }
  const server = createServer(
    (incoming, response) => void serve(incoming, response).catch(() => response.destroy()),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const gate = {
    env: {
      ...env,
      DROVER_JOURNAL_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}${upstream.pathname}`,
    },
    decide: (_: BucketRequest): Fate => 'pass',
    restore() {
      gate.decide = () => 'pass';
      server.closeAllConnections();
    },
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
  return gate;
}
