/** The value of `LOG_RESTORE_SOURCE`, which names where a standby gets its log. */
import { authenticate, requirePrivilege } from '../access.js';
import { createContext, findClusterOf, findObserver } from '../context.js';
import type { Context } from '../context.js';
import { reject } from '../errors.js';
import type { Cluster, ServiceSource, Tenant } from '../model.js';
import { checkDestination, parseDestination } from '../storage.js';
import { zonesOf } from './placement.js';
import { listZoneServers } from './topology.js';

/** Spaces separate the attributes and there is no quoting, so a password cannot contain a space. */
const SERVICE = /^SERVICE=(\S+) +USER=(\S+@\S+) +PASSWORD=(\S+)$/i;
const LOCATION = /^LOCATION=(\S+)$/i;

/** The addresses of the servers that hold a tenant's units. */
export const listAccessPoints = (cluster: Cluster, { locality, pools }: Tenant): string[] =>
  zonesOf(locality).flatMap((zone) =>
    listZoneServers(cluster, zone).slice(0, cluster.pools.get(pools[0] ?? '')?.unitNum),
  );

/** A log source without its credentials. */
export function describeLogSource(text: string): object {
  const [, service, user] = SERVICE.exec(text) ?? [];
  const location = LOCATION.exec(text)?.[1];
  return { service, user, location: location && parseDestination(location).path };
}

/** Logs in to the source tenant as the standby would. */
export function connectToLogSource(c: Context, text: string): ServiceSource {
  const [, service = '', user = '', password = ''] =
    SERVICE.exec(text) ?? reject('InvalidArgument', 'Incorrect arguments to log_restore_source');
  const addresses = service.split(';').flatMap((endpoint) => /^(.+):2881$/.exec(endpoint)?.[1] ?? []);
  const pod =
    addresses
      .map((address) => findObserver(c, c.session, address))
      .find((found) => found && findClusterOf(c, found)) ??
    reject('ServerDown', 'Timeout: the log restore source is not responding');
  const source = createContext(c, authenticate(c, pod, { user, password, database: 'oceanbase' }));
  requirePrivilege(source, 'SELECT', 'oceanbase');
  return { cluster: source.cluster, tenant: source.tenant, user: source.session.user, addresses };
}

export function resolveLogSource(c: Context, tenant: Tenant, text: string): Tenant['source'] {
  if (text === '') return undefined;
  const location = LOCATION.exec(text)?.[1];
  if (location !== undefined) {
    const destination = parseDestination(location);
    checkDestination(c, tenant.name, destination);
    return { location: destination.path };
  }
  const source = connectToLogSource(c, text);
  return source.tenant === tenant
    ? reject('NotAllowed', 'a tenant as its own log restore source not allowed')
    : source;
}
