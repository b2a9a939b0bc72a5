/** Serves one MySQL connection as the observer at an address. */
import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { runWithFaults } from '../call-faults.js';
import type { Connection, QueryResult, SimulatedDatabase } from '../database.js';
import { SqlError } from '../errors.js';
import type { Faults } from '../faults.js';
import {
  decodeLogin,
  encodeError,
  encodeGreeting,
  encodeResult,
  framePackets,
  OK,
  readPackets,
  verifyPassword,
} from './packets.js';
import type { Packet } from './packets.js';

export interface SimulatorParts {
  database: SimulatedDatabase;
  faults: Faults;
  /** Receives the unredacted text of every statement that arrives over the MySQL protocol. */
  onSql?: (sql: string) => void;
}

type Observer = SimulatorParts & { address: string; cluster: string };

const COMMAND = { quit: 0x01, query: 0x03, ping: 0x0e };

async function runQuery(
  { faults, cluster, onSql }: Observer,
  connection: Connection,
  sql: string,
): Promise<QueryResult | undefined> {
  onSql?.(sql);
  const prepared = connection.prepare(sql);
  if (prepared instanceof SqlError) return prepared;
  const { label, args, run } = prepared;
  return label === undefined ? run() : runWithFaults(faults, { cluster, statement: label, args }, run);
}

/** Returns the payloads of the response, or undefined to close the connection. */
async function runCommand(
  observer: Observer,
  connection: Connection,
  payload: Buffer,
): Promise<Buffer[] | undefined> {
  const [command] = payload;
  if (command === COMMAND.quit || observer.database.findPod(observer.address) === undefined) return undefined;
  if (command === COMMAND.ping) return [OK];
  if (command !== COMMAND.query)
    return [encodeError(new SqlError('NotSupported', 'commands outside the text protocol not supported'))];
  const result = await runQuery(observer, connection, payload.toString('utf8', 1));
  return result instanceof SqlError ? [encodeError(result)] : result && encodeResult(result);
}

async function acceptLogin(
  { database, address }: Observer,
  socket: Duplex,
  packets: AsyncIterator<Packet, undefined>,
): Promise<Connection | undefined> {
  // The salt is printable because some clients read it up to the first zero byte.
  const salt = Buffer.from(randomBytes(10).toString('hex'));
  socket.write(framePackets(0, [encodeGreeting(salt)]));
  const { value: packet } = await packets.next();
  if (packet === undefined) return undefined;
  const { proof, ...login } = decodeLogin(packet.payload);
  const result = database.logIn({
    ...login,
    address,
    password: (stored) => verifyPassword(stored, salt, proof),
  });
  const isRefused = result instanceof SqlError;
  socket.write(framePackets(packet.sequence + 1, [isRefused ? encodeError(result) : OK]));
  return isRefused ? undefined : result;
}

/** Resolves when the caller should close the socket. */
export async function serveObserver(observer: Observer, socket: Duplex): Promise<void> {
  if (observer.faults.hit(['dead'], { cluster: observer.cluster })) return;
  const packets = readPackets(socket);
  const connection = await acceptLogin(observer, socket, packets);
  if (connection === undefined) return;
  for await (const { sequence, payload } of packets) {
    const response = await runCommand(observer, connection, payload);
    if (response === undefined) return;
    socket.write(framePackets(sequence + 1, response));
  }
}
