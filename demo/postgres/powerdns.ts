/** Configures PowerDNS, and reads the database's record as a client does. */
import { execFileSync } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FIRST, RECORD, ZONE, type Layout } from './layout.js';
import { serverSpawnOptions, writeServerFile, type ServerSpec } from './processes.js';
import type { DatabasePrograms } from './programs.js';

/** It differs from the TTL that the plan sets, so that a revert has to restore it. */
const INITIAL_TTL = 30;

const ZONE_ROWS = `
INSERT INTO domains (id, name, type) VALUES (1, '${ZONE.slice(0, -1)}', 'NATIVE');
INSERT INTO records (domain_id, name, type, content, ttl) VALUES
  (1, '${ZONE.slice(0, -1)}', 'SOA', 'ns.${ZONE} hostmaster.${ZONE} 1 3600 600 86400 30', 3600),
  (1, '${RECORD.slice(0, -1)}', 'A', '${FIRST.address}', ${INITIAL_TTL});`;

export const powerdnsUrl = ({ ports }: Layout): string => `http://127.0.0.1:${ports.dnsApi}`;

/** Writes the configuration, and a zone whose record points at the first member. */
export async function preparePowerdns(layout: Layout, programs: DatabasePrograms): Promise<ServerSpec> {
  const { folder, ports, secrets } = layout;
  const database = join(folder, 'pdns.sqlite3');
  const input = `BEGIN;\n${await readFile(programs.powerdnsSchema, 'utf8')}${ZONE_ROWS}\nCOMMIT;`;
  execFileSync(programs.sqlite, ['-bail', database], { ...serverSpawnOptions(folder), input, stdio: 'pipe' });
  const settings = {
    launch: 'gsqlite3',
    'gsqlite3-database': database,
    'socket-dir': folder,
    'local-address': '127.0.0.1',
    'local-port': ports.dns,
    api: 'yes',
    'api-key': secrets.powerdns,
    'webserver-address': '127.0.0.1',
    'webserver-port': ports.dnsApi,
    // PowerDNS would otherwise query the internet for the security status of its version.
    'security-poll-suffix': '',
    'disable-syslog': 'yes',
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  await writeServerFile(join(folder, 'pdns.conf'), lines.join(''));
  return {
    name: 'powerdns',
    command: programs.powerdns,
    args: [`--config-dir=${folder}`],
    ready: async () => (await resolveRecord(layout)).address === FIRST.address,
  };
}

/** Queries PowerDNS for the record. Each call has its own resolver, so no answer is cached. */
export async function resolveRecord({ ports }: Layout): Promise<{ address: string; ttl: number }> {
  const resolver = new Resolver({ timeout: 1000, tries: 3 });
  resolver.setServers([`127.0.0.1:${ports.dns}`]);
  const [first, ...others] = await resolver.resolve4(RECORD, { ttl: true });
  if (first === undefined || others.length > 0)
    throw new Error(`${RECORD} does not have exactly one address`);
  return { address: first.address, ttl: first.ttl };
}
