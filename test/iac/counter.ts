/** The cloud behind the provider of the tests. It knows nothing of Drover, so it is the oracle of what exists. */
import { EventEmitter, once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

interface Thing {
  id: string;
  name: string;
  value: string;
  padding: string;
}

/**
 * A counter server. The name of a thing says how its creation goes: `slow` exists at once but is answered only after
 * `release`; `bad` is refused, with its value in the error; `huge` has 8 MiB.
 */
export interface Counter {
  /** What exists, by id. A change of it is drift. */
  things: Map<string, Thing>;
  /** Names of all that was ever created, in order. */
  created: string[];
  /** The blocks by which a configuration uses this server. */
  header: string;
  /** Answers the slow creations, and those that come. */
  release: () => void;
  close: () => void;
}

const HUGE_BYTES = 8 * 1024 ** 2;

/** Starts one on loopback. */
export async function startCounter(): Promise<Counter> {
  const things = new Map<string, Thing>();
  const created: string[] = [];
  const gate = new EventEmitter();
  const released = once(gate, 'open');

  async function create({ name, value }: Thing): Promise<Thing> {
    if (name === 'bad') throw new Error(`${value} is not allowed`);
    const thing = {
      id: `thing-${created.push(name)}`,
      name,
      value,
      padding: name === 'huge' ? 'x'.repeat(HUGE_BYTES) : '',
    };
    things.set(thing.id, thing);
    if (name === 'slow') await released;
    return thing;
  }

  async function answer(request: IncomingMessage): Promise<Thing | null> {
    const id = request.url?.slice(1) ?? '';
    const body = (await json(request)) as Thing;
    if (request.method === 'POST') return create(body);
    if (request.method === 'PUT') things.set(id, body);
    if (request.method === 'DELETE') things.delete(id);
    return things.get(id) ?? null;
  }

  const server = createServer((request, response) => {
    answer(request).then(
      (thing) => response.end(JSON.stringify(thing)),
      (error: Error) => response.writeHead(400).end(error.message),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    things,
    created,
    header: `
terraform {
  required_providers { counter = { source = "drover.test/test/counter" } }
}
provider "counter" { url = "http://127.0.0.1:${(server.address() as AddressInfo).port}" }
`,
    release: () => void gate.emit('open'),
    close: () => server.close().closeAllConnections(),
  };
}

/**
 * A resource of the provider.
 *
 * @param options.value an expression
 * @param options.after label of the resource that it waits for
 */
export const thing = (
  label: string,
  { name = label, value = '"one"', after }: { name?: string; value?: string; after?: string } = {},
): string => `
resource "counter_thing" "${label}" {
  name       = "${name}"
  value      = ${value}
  depends_on = [${after === undefined ? '' : `counter_thing.${after}`}]
}
`;
