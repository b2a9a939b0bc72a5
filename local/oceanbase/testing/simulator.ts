/** A simulator on a loopback port with a manual clock, and real mysql2 clients for it. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { onTestFinished } from 'vitest';
import { createSimulatorClient } from '../client.js';
import type { SimulatorClient } from '../client.js';
import { openSimulatedDatabase } from '../database.js';
import { createFaults } from '../faults.js';
import type { ObserverPod } from '../model.js';
import { createSimulator } from '../server.js';

/** Runs statements on one new connection, and returns the rows of the last as arrays. */
export type RunSql = (...statements: string[]) => Promise<unknown[][]>;

export const errnoOf = (result: Promise<unknown>): Promise<number | string> =>
  result.then(
    () => 0,
    (error: { errno?: number }) => error.errno ?? 'closed',
  );

/** A Pod exists at every address `11.<cluster>.<zone>.<server>`. Cluster 9 is in another namespace. */
export class TestSimulator {
  readonly journal: string;
  readonly deadPods = new Set<string>();
  readonly env: ObserverPod['env'] = { EXTRA_OPTION: "__min_full_resource_pool_memory='2147483648'" };
  now = Date.parse('2030-01-01T00:00:00Z');
  #port = 0;

  constructor() {
    const directory = mkdtempSync(join(tmpdir(), 'oceanbase-'));
    this.journal = join(directory, 'journal.jsonl');
    onTestFinished(() => rmSync(directory, { recursive: true }));
  }

  get http(): SimulatorClient {
    return createSimulatorClient(this.#port);
  }

  /** A second call is a restart, which keeps only the journal. */
  async start(): Promise<this> {
    const faults = createFaults();
    const database = openSimulatedDatabase({
      journal: this.journal,
      faults,
      now: () => this.now,
      findPod: (address) => this.#findPod(address),
    });
    const server = createSimulator({ database, faults }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    this.#port = (server.address() as AddressInfo).port;
    return this;
  }

  tick(ms = 1000): void {
    this.now += ms;
  }

  as(address: string, user = 'root', password = '', database?: string): RunSql {
    return async (...statements) => {
      const stream = await this.#openTunnel(address);
      try {
        const connection = await createConnection({
          stream,
          user,
          password,
          database,
          rowsAsArray: true,
          supportBigNumbers: true,
          dateStrings: true,
        });
        connection.on('error', () => undefined);
        let rows: unknown;
        for (const sql of statements) [rows] = await connection.query(sql);
        return Array.isArray(rows) ? (rows as unknown[][]) : [];
      } finally {
        stream.destroy();
      }
    };
  }

  /** Bootstraps the zones z1 to z3, and creates the pools p1 to p3 with the unit `u`. */
  async createCluster(number: number): Promise<RunSql> {
    const zones = [1, 2, 3];
    await this.as(`11.${number}.1.1`)(
      `ALTER SYSTEM BOOTSTRAP ${zones.map((n) => `ZONE 'z${n}' SERVER '11.${number}.${n}.1:2882'`).join()}`,
      "CREATE RESOURCE UNIT u MAX_CPU 2, MEMORY_SIZE '2G'",
      ...zones.map((n) => `CREATE RESOURCE POOL p${n} UNIT = 'u', UNIT_NUM = 1, ZONE_LIST = ('z${n}')`),
    );
    return this.as(`11.${number}.1.1`, 'root', '', 'oceanbase');
  }

  #findPod(address: string): ObserverPod | undefined {
    if (this.deadPods.has(address)) return undefined;
    const [, number = '', zone = ''] = address.split('.');
    const env = { ...this.env, CLUSTER_ID: number, ZONE_NAME: `z${zone}` };
    return { cluster: `${number === '9' ? 'other' : 'ns'}/c${number}/uid`, addresses: [address], env };
  }

  async #openTunnel(address: string): Promise<Socket> {
    const tunnel = request({
      host: '127.0.0.1',
      port: this.#port,
      method: 'CONNECT',
      path: `${address}:2881`,
    }).end();
    const [{ statusCode }, socket, head] = (await once(tunnel, 'connect')) as [
      IncomingMessage,
      Socket,
      Buffer,
    ];
    if (statusCode !== 200) {
      socket.destroy();
      throw new Error(`HTTP ${statusCode}`);
    }
    socket.unshift(head);
    return socket;
  }
}

/** Starts cluster 1 with the tenant `shop` on the pool p1. */
export async function startWithTenant(): Promise<{ sim: TestSimulator; sys: RunSql; shop: RunSql }> {
  const sim = await new TestSimulator().start();
  const sys = await sim.createCluster(1);
  await sys("CREATE TENANT `shop` RESOURCE_POOL_LIST = ('p1') SET VARIABLES ob_tcp_invited_nodes = '%'");
  return { sim, sys, shop: sim.as('11.1.1.1', 'root@shop', '', 'oceanbase') };
}
