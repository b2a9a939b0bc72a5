/** Connects to the two sites of `drover init --from-namespace`, and finds out whether Drover runs in one of them. */
import { errorMessage } from '../../../../api/core/errors.js';
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden } from '../../../../kube/error.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { NoClusterError } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { findCurrentUser } from '../../core/current-user.js';
import { openNamedContext, type NamedContext } from '../../core/named-context.js';
import { readSite, type Site } from './site.js';

export interface OpenedSites {
  sites: [primary: Site, standby: Site];
  /** False if no flag and no local environment selects Drover's cluster. */
  knowsOwnCluster: boolean;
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
  const isOwn = ({ kube }: NamedContext): Promise<boolean> =>
    own === undefined
      ? Promise.resolve(false)
      : isSameCluster(own, kube, namespace).catch((error: unknown) => {
          throw new CliError(
            `cannot read Drover's cluster, which may be one of the sites: ${errorMessage(error)}`,
            { cause: error },
          );
        });
  const names = nameSites(primary, standby);
  const read = async (named: NamedContext, name: string): Promise<Site> =>
    readSite(named.kube, namespace, { name, context: named.context, isOwn: await isOwn(named) });
  return {
    sites: await Promise.all([read(first, names[0]), read(second, names[1])]),
    knowsOwnCluster: own !== undefined,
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
    [one, other].map((kube) =>
      kube.get(key, { timeoutMs: ANSWER_MS }).catch((error: unknown) => {
        if (isForbidden(error)) return undefined;
        throw error;
      }),
    ),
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
