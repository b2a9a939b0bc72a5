/** Connects to the two sites of `drover init --from-namespace`, and names them. */
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { openNamedContext } from '../../core/named-context.js';

export interface Site {
  /** Names the kubeconfig Secret, and is part of a plan's name. */
  name: string;
  context: string;
  /** It sends each read once, so a site can be surveyed again with another spec. */
  kube: KubeClient;
}

/** The primary and the standby. */
export type Sites = readonly [Site, Site];

const MAX_SITE_NAME_LENGTH = 30;
const ANSWER_MS = 15_000;

export async function openSites(
  context: CommandContext,
  { namespace, primary, standby }: { namespace: string; primary: string; standby: string },
): Promise<Sites> {
  const [first, second] = await Promise.all([
    openNamedContext(context, '--primary', primary),
    openNamedContext(context, '--standby', standby),
  ]);
  if (await isSameCluster(first.kube, second.kube, namespace))
    throw usageError(
      `--primary "${primary}" and --standby "${standby}" are the same cluster`,
      'name two clusters',
    );
  const names = nameSites(
    { context: primary, server: first.kube.server },
    { context: standby, server: second.kube.server },
  );
  return [
    { name: names[0], context: primary, kube: rememberReads(first.kube) },
    { name: names[1], context: standby, kube: rememberReads(second.kube) },
  ];
}

/** A cluster can have several addresses. A user who may list a namespace can usually also read its default account. */
async function isSameCluster(one: KubeClient, other: KubeClient, namespace: string): Promise<boolean> {
  if (one.server === other.server) return true;
  const key = { apiVersion: 'v1', kind: 'ServiceAccount', namespace, name: 'default' };
  const [first, second] = await Promise.all(
    [one, other].map((kube) => kube.get(key, { timeoutMs: ANSWER_MS }).catch(ignoring(isForbidden))),
  );
  return first !== undefined && first.metadata.uid === second?.metadata.uid;
}

function rememberReads(kube: KubeClient): KubeClient {
  const answers = new Map<string, unknown>();
  const remember = <Read extends (...args: never[]) => unknown>(read: Read): Read =>
    ((...args) => {
      const key = JSON.stringify(args, (name, value: unknown) => (name === 'signal' ? undefined : value));
      if (!answers.has(key)) answers.set(key, read(...args));
      return answers.get(key);
    }) as Read;
  return {
    ...kube,
    get: remember(kube.get.bind(kube)),
    list: remember(kube.list.bind(kube)),
    raw: remember(kube.raw.bind(kube)),
  };
}

/** How the tools of providers name contexts. `place` tells two clusters of one name apart. */
const CONTEXT_FORMS = [
  /^arn:aws[\w-]*:eks:(?<place>[^:]*):(?<owner>[^:]*):cluster\/(?<cluster>.+)$/,
  /^(?:.*@)?(?<cluster>[^.@]+)\.(?<place>[^.]+)\.eksctl\.io$/,
  /^gke_(?<owner>[^_]+)_(?<place>[^_]+)_(?<cluster>.+)$/,
  /(?<cluster>[^/@_]*)$/,
];
/** `oc login` names a context PROJECT/HOST:PORT/USER, with dashes for the dots of the host. */
const OPENSHIFT_CONTEXT = /^[^/]*\/(?:api-)?([^/]+):\d+\//;
const OPENSHIFT_SERVER = /^https:\/\/api\.([^.]+)\.([^.:/]+)/;

type Address = { context: string; server: string };

/** From the shortest name to the most exact one. */
function listNames({ context, server }: Address): string[] {
  const [, host] = OPENSHIFT_CONTEXT.exec(context) ?? [];
  if (host !== undefined) {
    const [, cluster = host, domain = ''] = OPENSHIFT_SERVER.exec(server) ?? [];
    return [cluster, `${cluster}-${domain}`, host];
  }
  const {
    cluster = '',
    place,
    owner = '',
  } = CONTEXT_FORMS.map((form) => form.exec(context)).find(Boolean)?.groups ?? {};
  return place === undefined ? [cluster] : [cluster, `${cluster}-${place}`, `${cluster}-${owner}`];
}

const toLabel = (text = ''): string =>
  text
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^-|-$/g, '');

export function nameSites(primary: Address, standby: Address): [string, string] {
  const [own, other] = [listNames(primary), listNames(standby)];
  for (const level of own.keys()) {
    const [first, second] = [toLabel(own[level]), toLabel(other[level])];
    if (first !== second && first !== '' && second !== '')
      return [shortenDnsLabel(first, MAX_SITE_NAME_LENGTH), shortenDnsLabel(second, MAX_SITE_NAME_LENGTH)];
  }
  return ['primary', 'standby'];
}

/** An application keeps the names of its sites, because its plans are named after them. The primary comes first, unless a name shows otherwise. */
export function renameSites([primary, standby]: Sites, [first = '', second = '']: readonly string[]): Sites {
  const isSwapped = primary.name === second || standby.name === first;
  return [
    { ...primary, name: isSwapped ? second : first },
    { ...standby, name: isSwapped ? first : second },
  ];
}
