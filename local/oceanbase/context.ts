/** What a statement can read and change while it runs. */
import { reject } from './errors.js';
import type { JobQueue } from './jobs.js';
import type { Cluster, Directory, ObserverPod, Tenant, Violation } from './model.js';

export interface SimulatorState {
  clusters: Map<string, Cluster>;
  /** Backup storage, by namespace and path. */
  storage: Map<string, Directory>;
  jobs: JobQueue;
  violations: Violation[];
}

/** The state and every input from outside it. Statements read nothing else, so the journal can replay them. */
export interface World extends SimulatorState {
  now: number;
  findPod: (address: string) => ObserverPod | undefined;
  hasFault: (
    mode: 'lag' | 'stuck' | 'storage-down' | 'job-stuck',
    cluster: string,
    tenant?: string,
  ) => boolean;
}

export interface Session {
  pod: ObserverPod;
  tenant: string;
  user: string;
  database?: string;
  utcOffsetMinutes: number;
  /** Overrides the cluster's setting. */
  usesRecycleBin?: boolean;
  encryptionPassword?: string;
  decryptionPasswords: string[];
}

/** The context of a statement in a bootstrapped cluster. */
export interface Context extends World {
  session: Session;
  cluster: Cluster;
  /** The session's tenant. */
  tenant: Tenant;
}

const LOOPBACK = '127.0.0.1';

/** The addresses by which a database can know a Pod. */
export const serverAddressesOf = (pod: ObserverPod): string[] =>
  pod.env.STANDALONE ? [LOOPBACK] : pod.addresses;

/** Finds the observer that the session's own observer reaches at an address. */
export function findObserver(world: World, { pod }: Session, address: string): ObserverPod | undefined {
  const found = address === LOOPBACK ? pod : world.findPod(address);
  return found && serverAddressesOf(found).includes(address) ? found : undefined;
}

export const isServerAlive = (c: Context, address: string): boolean =>
  findObserver(c, c.session, address) !== undefined;

/** Finds the bootstrapped cluster of which a Pod is a member. */
export function findClusterOf({ clusters }: SimulatorState, pod: ObserverPod): Cluster | undefined {
  const cluster = clusters.get(pod.cluster);
  return serverAddressesOf(pod).some((address) => cluster?.servers.has(address)) ? cluster : undefined;
}

export const requireTenant = ({ tenants }: Cluster, name: string): Tenant =>
  tenants.get(name) ?? reject('TenantNotFound', `Unknown tenant '${name}'`);

export function createContext(world: World, session: Session): Context {
  const cluster = findClusterOf(world, session.pod) ?? reject('UnknownTable', "Table doesn't exist");
  return { ...world, session, cluster, tenant: requireTenant(cluster, session.tenant) };
}

export const createSession = (login: Pick<Session, 'pod' | 'tenant' | 'user' | 'database'>): Session => ({
  ...login,
  utcOffsetMinutes: 8 * 60,
  decryptionPasswords: [],
});
