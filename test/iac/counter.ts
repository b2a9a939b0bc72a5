/**
 * The fake cloud behind the test provider. It is independent of Drover, so it is the oracle for which resources exist.
 */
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
 * A counter server. A resource's name controls its creation: `slow` exists immediately, but the response waits for
 * `release`; `bad` is rejected, with its value in the error; `huge` is 8 MiB.
 */
export interface Counter {
  /** Existing resources by ID. Modify them to cause drift. */
  things: Map<string, Thing>;
  /** Names of all resources ever created, in order. */
  created: string[];
  /** The HCL blocks that point a configuration at this server. */
  header: string;
  /** Completes pending and future `slow` creations. */
  release: () => void;
  close: () => void;
}

const HUGE_BYTES = 8 * 1024 ** 2;

/** Starts a counter server on the loopback interface. */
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
 * Returns the HCL for a resource of the test provider.
 *
 * @param options.value an HCL expression
 * @param options.after label of the resource that it depends on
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
