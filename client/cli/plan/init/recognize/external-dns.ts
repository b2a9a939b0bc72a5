/** Pairs the names that external-dns publishes for an Ingress or a Service at both sites. */
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { formatName } from '../../../../../activities/plan/actions/workloads/site.js';
import { DNS_PROOF, findDnsAnnotation, listHosts } from '../../../../../api/plan/application/hosts.js';
import type { TrafficEntry } from '../../../../../api/plan/application/schema.js';
import type { KubeObject } from '../../../../../kube/object.js';
import { findZone, nameOwnerRecord, publishes, UNKNOWN, type Controller } from './dns-controllers.js';
import { toParams, toSiteParams, type Recognized, type SiteObjects } from './pairs.js';

export type DnsSite = SiteObjects & { controllers: readonly Controller[] };

type EntryPoint = KubeObject & {
  status?: { loadBalancer?: { ingress?: { ip?: string }[] } };
};

/** One site's part in a name. */
interface Publisher {
  site: string;
  object: EntryPoint;
  controller: Controller;
}

const WORKFLOWS: Record<string, string> = {
  aws: 'external-dns-route53',
  cloudflare: 'external-dns-cloudflare',
  pdns: 'external-dns-powerdns',
};
/** The new owner must find the same TXT record, and want the name. Otherwise it would delete the record. */
const SHARED_FLAGS = [
  'provider',
  'txt-prefix',
  'txt-suffix',
  'annotation-filter',
  'label-filter',
  'ingress-class',
];

const ownerOf = ({ controller }: Publisher): string => controller('txt-owner-id')[0] ?? 'default';
const identifierOf = ({ object }: Publisher): string | undefined =>
  findDnsAnnotation(object, 'set-identifier')?.[1];

/** The types of the records for a site's addresses. AWS serves a host name as an alias, whose types depend on the version. */
function listRecordTypes({ object, controller }: Publisher): string[] {
  const types = (object.status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => {
    if (ip !== '') return isIP(ip) === 6 ? 'aaaa' : 'a';
    return controller('provider')[0] === 'aws' ? ['a', 'aaaa', 'cname'] : 'cname';
  });
  return [...new Set(types)].sort();
}

function findOwnObstacle(publisher: Publisher, host: string): string | undefined {
  const { site, object, controller } = publisher;
  const [provider = ''] = controller('provider');
  const shown = `external-dns at ${site}`;
  const isSet = (flag: string): boolean => controller(flag).some((value) => value !== 'false');
  const unknown = [...SHARED_FLAGS, 'txt-owner-id', 'pdns-server'].find((flag) =>
    controller(flag).includes(UNKNOWN),
  );
  if (unknown !== undefined) return `${shown} takes --${unknown} from a variable`;
  if (WORKFLOWS[provider] === undefined) return `no workflow is shipped for the provider "${provider}"`;
  if ((controller('registry')[0] ?? 'txt') !== 'txt' || isSet('txt-encrypt-enabled'))
    return `${shown} keeps no plain TXT records`;
  if (controller('policy')[0] === 'create-only')
    return `${shown} never changes a record; set --policy=upsert-only`;
  if (findZone(controller, host) === undefined) return `${shown} has no --domain-filter that names the zone`;
  if (isSet('cloudflare-proxied') || findDnsAnnotation(object, 'cloudflare-proxied')?.[1] === 'true')
    return 'Cloudflare proxies it, so no name server shows its site';
  if ((findDnsAnnotation(object, 'target') ?? findDnsAnnotation(object, 'controller')) !== undefined)
    return `an annotation overrides its address or its controller at ${site}`;
  return listRecordTypes(publisher).length === 0 ? `it has no address at ${site}` : undefined;
}

function findObstacle([first, second]: readonly [Publisher, Publisher], host: string): string | undefined {
  const own = findOwnObstacle(first, host) ?? findOwnObstacle(second, host);
  if (own !== undefined || host.includes('*')) return own ?? 'it is a wildcard';
  const differs = SHARED_FLAGS.find(
    (flag) => !isDeepStrictEqual(first.controller(flag), second.controller(flag)),
  );
  if (differs !== undefined) return `--${differs} of external-dns differs between the sites`;
  if (ownerOf(first) === ownerOf(second))
    return 'both instances of external-dns have one --txt-owner-id, and overwrite each other; give each its own';
  if (!isDeepStrictEqual(listRecordTypes(first), listRecordTypes(second)))
    return 'the addresses of the two sites need different types of record';
  const identifiers = [first, second].map(identifierOf);
  const isWeighted = [first, second].every(
    ({ object }) => findDnsAnnotation(object, 'aws-weight') !== undefined,
  );
  return identifiers.every((one) => one === undefined) ||
    (isWeighted && new Set(identifiers.filter(Boolean)).size === identifiers.length)
    ? undefined
    : 'it has a set-identifier, but not an aws-weight and an identifier of its own at each site';
}

function buildEntries(publishers: readonly [Publisher, Publisher], host: string): TrafficEntry[] {
  const [, standby] = publishers;
  const { controller, object } = standby;
  const { apiVersion, kind, metadata } = object;
  const subject = {
    host,
    namespace: metadata.namespace,
    name: metadata.name,
    ...(kind !== 'Ingress' && { apiVersion, kind }),
  };
  const [provider = ''] = controller('provider');
  const zone = {
    api: controller('pdns-server')[0]?.replace(/\/(api\/v1)?\/?$/, ''),
    zone: findZone(controller, host),
    private: controller('aws-zone-type')[0] === 'private' ? 'true' : undefined,
  };
  const bySite = (valueOf: (one: Publisher) => string | undefined): [string, string][] =>
    publishers.map((one) => [one.site, valueOf(one) ?? '']);
  const proof = { name: host, workflowRef: { name: DNS_PROOF }, params: toParams(subject) };
  if (identifierOf(standby) !== undefined) {
    const params = toParams({
      ...zone,
      ...subject,
      annotation: findDnsAnnotation(object, 'aws-weight')?.[0],
    });
    const siteParams = toSiteParams('Identifier', bySite(identifierOf));
    return [
      { name: `weights-${host}`, workflowRef: { name: 'external-dns-weights' }, params, siteParams },
      proof,
    ];
  }
  const types = listRecordTypes(standby);
  const optional = provider === 'aws' && types.includes('cname') ? 'true' : undefined;
  const owners = types.map((type) => ({
    name: `${type}-${host}`,
    workflowRef: { name: WORKFLOWS[provider] ?? '' },
    params: toParams({ ...zone, record: nameOwnerRecord(controller, host, type), optional }),
    siteParams: toSiteParams('Owner', bySite(ownerOf)),
  }));
  return [...owners, proof];
}

function findPublisher(
  { name: site, objects, controllers }: DnsSite,
  subject: string,
  host: string,
): Publisher | string {
  const object = objects.find((one) => formatName(one) === subject && listHosts(one).includes(host));
  if (object === undefined) return `${site} does not have it`;
  const [controller, ...more] = controllers.filter((one) => publishes(one, object, host));
  return controller === undefined || more.length > 0
    ? `${site} has no single instance of external-dns that publishes it`
    : { site, object, controller };
}

/** Each object of the primary is an entry point. Several may share a name, which then has its entries once. */
export function recognizeExternalDns(primary: DnsSite, standby: DnsSite): Recognized<TrafficEntry>[] {
  const seen = new Set<string>();
  return primary.objects.flatMap((object): Recognized<TrafficEntry>[] => {
    const subject = formatName(object);
    const hosts = ['Ingress', 'Service'].includes(object.kind ?? '') ? listHosts(object) : [];
    if (hosts.length === 0) return [{ subject, unpaired: 'it is no Ingress or Service with a host name' }];
    return hosts.flatMap((host): Recognized<TrafficEntry>[] => {
      if (seen.has(host)) return [];
      seen.add(host);
      const [first, second] = [findPublisher(primary, subject, host), findPublisher(standby, subject, host)];
      const refuse = (unpaired: string): Recognized<TrafficEntry>[] => [{ subject: host, unpaired }];
      if (typeof first === 'string') return refuse(first);
      if (typeof second === 'string') return refuse(second);
      const obstacle = findObstacle([first, second], host);
      return obstacle === undefined ? [{ entries: buildEntries([first, second], host) }] : refuse(obstacle);
    });
  });
}
