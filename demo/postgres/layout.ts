/** The names, addresses and credentials of the database demo's servers. */
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:net';
import { choosePorts } from '../../local/network/ports.js';

/** A Patroni member. An A record has no port, so the members differ in their address and share their ports. */
export interface Member {
  name: string;
  address: string;
}

export const FIRST: Member = { name: 'pg-a', address: '127.0.0.2' };
export const SECOND: Member = { name: 'pg-b', address: '127.0.0.3' };
export const MEMBERS = [FIRST, SECOND];
export const ZONE = 'shop.example.';
export const RECORD = `db.${ZONE}`;

const PORT_NAMES = ['postgres', 'patroni', 'etcd', 'etcdPeer', 'dns', 'dnsApi'] as const;

/** What differs between two starts of the servers. */
export interface Layout {
  /** The directory with the servers' configuration and data. */
  folder: string;
  ports: Record<(typeof PORT_NAMES)[number], number>;
  secrets: Record<'postgres' | 'patroni' | 'powerdns', string>;
}

/** @returns the code of the error that prevents listening, if there is one */
export function tryListening(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}

/** @throws Error if the loopback interface has only 127.0.0.1, as on macOS */
export async function assertMemberAddresses(): Promise<void> {
  for (const { address } of MEMBERS) {
    const code = await tryListening(address, 0);
    if (code === undefined) continue;
    const commands = MEMBERS.map((member) => `sudo ifconfig lo0 alias ${member.address}`).join(' && ');
    throw new Error(`cannot listen on ${address} (${code}); on macOS, add the addresses with "${commands}"`);
  }
}

export async function chooseLayout(folder: string): Promise<Layout> {
  const hosts = ['127.0.0.1', ...MEMBERS.map(({ address }) => address)];
  const isFree = async (port: number): Promise<boolean> =>
    (await Promise.all(hosts.map((host) => tryListening(host, port)))).every((code) => code === undefined);
  const ports = await choosePorts({ names: PORT_NAMES, remembered: {}, keep: () => false, isFree });
  const secret = (): string => randomBytes(16).toString('hex');
  return { folder, ports, secrets: { postgres: secret(), patroni: secret(), powerdns: secret() } };
}
