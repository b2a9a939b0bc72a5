/** Where and as which user the operator logs in (F7.12). */
import { failed, Secret } from 'drover/operator';
import type { ReadContext, ObjectOf } from 'drover/operator';
import { userSecretsOf } from '../cluster/defaults.js';
import { OBCluster, OBServer } from '../kinds/cluster.js';
import type { Credentials } from './connection.js';

type Cluster = ObjectOf<typeof OBCluster>;

export interface Endpoint {
  address: string;
  /** A server that has not joined the cluster denies every user, so its refusals prove nothing. */
  isMember: boolean;
}

export interface Login {
  /** The name of the OBCluster. */
  cluster: string;
  servers: readonly Endpoint[];
  /** Tried in order on each server. */
  credentials: readonly Credentials[];
  /** If false, a server without a database is a replacement, and is no evidence that the cluster has none. */
  mayBeNew: boolean;
  /** How to fix a refusal, by reason. */
  fixes: Readonly<Record<string, string>>;
}

/** Reads one key of a Secret. */
export async function readSecretKey(c: ReadContext, secret: string, key: string): Promise<string> {
  const value = (await c.get(Secret, secret))?.data?.[key];
  if (value === undefined)
    throw failed('SecretNotFound', `Secret "${secret}" with the key "${key}" not found; create it`);
  return Buffer.from(value, 'base64').toString();
}

/** Reads the password from a Secret. Returns an empty string if no Secret is named. */
export const readPassword = (c: ReadContext, secret: string | undefined): Promise<string> =>
  secret ? readSecretKey(c, secret, 'password') : Promise.resolve('');

export async function requireCluster(c: ReadContext, name: string): Promise<Cluster> {
  const cluster = await c.get(OBCluster, name);
  if (cluster === undefined)
    throw failed('ClusterNotFound', `OBCluster "${name}" not found in this namespace`);
  return cluster;
}

/** Whether the status of an OBCluster leaves it open that its database exists. */
export const isNewCluster = ({ status }: Cluster): boolean =>
  ['', 'new', 'failed'].includes(status?.status ?? '');

/** Lists the addresses of a cluster's servers, members first. */
export async function listEndpoints(c: ReadContext, cluster: Cluster): Promise<Endpoint[]> {
  const { name, creationTimestamp = '' } = cluster.metadata;
  return (await c.list(OBServer, { 'ref-obcluster': name }))
    .flatMap(({ metadata, status }): Endpoint[] => {
      // The address of a lost Pod may have gone to a server of another cluster.
      const address = status?.serviceIp || (status?.podPhase === 'Running' && status.podIp);
      const isOfEarlierCluster = (metadata.creationTimestamp ?? '') < creationTimestamp;
      if (!address || isOfEarlierCluster || (isNewCluster(cluster) && status.ready !== true)) return [];
      return [{ address, isMember: !['', 'new', 'deleting', 'Failed'].includes(status.status ?? '') }];
    })
    .toSorted((a, b) => Number(b.isMember) - Number(a.isMember));
}

/**
 * Root's password is empty until a task sets it. With the empty one first, a change between the two logins is harmless.
 * No task runs in an archived flow, where that order would cost a failed login on every sweep.
 */
const listRootPasswords = ({ status }: Cluster, password: string): string[] =>
  status?.status === 'Failed' ? [password, ''] : ['', password];

/** The login to the tenant `sys`: root until the cluster has its users, and then `operator`. */
export async function buildSysLogin(c: ReadContext, cluster: Cluster): Promise<Login> {
  const { name } = cluster.metadata;
  const mayBeNew = isNewCluster(cluster);
  // The status of an archived flow does not show whether the users were created.
  const isRoot = mayBeNew || ['bootstrapped', 'Failed'].includes(cluster.status?.status ?? '');
  const user = isRoot ? 'root' : 'operator';
  const secret = userSecretsOf(cluster.spec)[user];
  const [servers, password] = await Promise.all([listEndpoints(c, cluster), readPassword(c, secret)]);
  const repair = `run "drover flow reset obcluster/${name} --to bootstrapped" to set its password and grants again`;
  return {
    cluster: name,
    servers,
    mayBeNew,
    credentials: (isRoot ? listRootPasswords(cluster, password) : [password]).map((one) => ({
      user,
      password: one,
      database: 'oceanbase',
    })),
    fixes: {
      AccessDenied: `put the password of the user ${user} in Secret "${secret}"${isRoot ? '' : `, or ${repair}`}`,
      MissingGrant: `the user ${user} needs ALL on *.*; ${repair}`,
    },
  };
}

/** The login of another user to the same servers. */
export async function buildUserLogin(
  c: ReadContext,
  base: Login,
  { user, tenant, secret }: { user: string; tenant: string; secret: string | undefined },
): Promise<Login> {
  const name = tenant === 'sys' ? user : `${user}@${tenant}`;
  return {
    ...base,
    credentials: [{ user: name, password: await readPassword(c, secret) }],
    fixes: {
      AccessDenied: secret
        ? `put the password of ${name} in Secret "${secret}"`
        : `${name} has a password; name its Secret in the spec`,
      MissingGrant: `check the grants of ${name}, and that the tenant's connectWhiteList allows the operator`,
    },
  };
}
