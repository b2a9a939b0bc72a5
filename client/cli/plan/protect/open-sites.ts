/** Connects to the two sites of `drover init --from-namespace`. */
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { usageError } from '../../core/cli-error.js';
import { NoClusterError } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { findCurrentUser } from '../../core/current-user.js';
import { openNamedContext, type NamedContext } from '../../core/named-context.js';
import { readSite, type Site } from './site.js';

export interface OpenedSites {
  sites: [primary: Site, standby: Site];
  /** Who the caller is in Drover's cluster, or else on the primary. */
  user: string | undefined;
}

const MAX_SITE_NAME_LENGTH = 30;
const ANSWER_MS = 15_000;

export async function openSites(
  context: CommandContext,
  { namespace, primary, standby }: { namespace: string; primary: string; standby: string },
): Promise<OpenedSites> {
  const [first, second, own] = await Promise.all([
    openNamedContext(context, '--primary', primary),
    openNamedContext(context, '--standby', standby),
    openOwnCluster(context),
  ]);
  if (await isSameCluster(first.kube, second.kube, namespace))
    throw usageError(
      `--primary "${primary}" and --standby "${standby}" are the same cluster`,
      'name two clusters',
    );
  const names = nameSites(primary, standby);
  const read = (named: NamedContext, name: string): Promise<Site> =>
    readSite(named.kube, namespace, { name, context: named.context });
  return {
    sites: await Promise.all([read(first, names[0]), read(second, names[1])]),
    user: (await findCurrentUser(own ?? first.kube))?.user,
  };
}

const openOwnCluster = ({ openCluster }: CommandContext): Promise<KubeClient | undefined> =>
  openCluster().then(
    ({ kube }) => kube,
    (error: unknown) => {
      if (error instanceof NoClusterError) return undefined;
      throw error;
    },
  );

/** A cluster can have several addresses. A user who may list a namespace can usually also read its default account. */
async function isSameCluster(one: KubeClient, other: KubeClient, namespace: string): Promise<boolean> {
  if (one.server === other.server) return true;
  const key = { apiVersion: 'v1', kind: 'ServiceAccount', namespace, name: 'default' };
  const [first, second] = await Promise.all(
    [one, other].map((kube) => kube.get(key, { timeoutMs: ANSWER_MS }).catch(ignoring(isForbidden))),
  );
  return first !== undefined && first.metadata.uid === second?.metadata.uid;
}

/** The name of a context may be a whole ARN or URL, which ends with the name of the cluster. */
export function nameSites(primary: string, standby: string): [string, string] {
  const [first = '', second = ''] = [primary, standby].map((context) =>
    (context.split(/[/@_]/).at(-1) ?? '')
      .toLowerCase()
      .replace(/[^a-z\d]+/g, '-')
      .replace(/^-|-$/g, ''),
  );
  if (first === second || first === '' || second === '') return ['primary', 'standby'];
  return [shortenDnsLabel(first, MAX_SITE_NAME_LENGTH), shortenDnsLabel(second, MAX_SITE_NAME_LENGTH)];
}
