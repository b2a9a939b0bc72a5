/** The host names that users ask for, and those that an application's entries switch (O13.4). The functions are pure. */
import { DNS_ANNOTATION_PREFIXES } from '../gitops.js';
import type { DRApplicationSpec, TrafficEntry } from './schema.js';

interface EntryPoint {
  metadata: { annotations?: Record<string, string> | undefined };
  spec?: unknown;
}

interface HostFields {
  rules?: { host?: string }[];
  hostnames?: string[];
  host?: string;
}

export const DNS_PROOF = 'dns-answer';
const HOST_PARAMETER = 'host';

const withoutRoot = (host: string): string => host.trim().replace(/\.$/, '');

/** An annotation of external-dns, under any of its prefixes. */
export const findDnsAnnotation = (
  { metadata }: EntryPoint,
  name: string,
): [key: string, value: string] | undefined =>
  Object.entries(metadata.annotations ?? {}).find(([key]) =>
    DNS_ANNOTATION_PREFIXES.some((prefix) => key === prefix + name),
  );

/** Those of an Ingress, a route or a Service. */
export function listHosts(object: EntryPoint): string[] {
  const { rules = [], hostnames = [], host = [] } = (object.spec ?? {}) as HostFields;
  const annotated = findDnsAnnotation(object, 'hostname')?.[1].split(',') ?? [];
  return [
    ...new Set(
      [rules.flatMap((rule) => rule.host ?? []), hostnames, host, annotated].flat().map(withoutRoot),
    ),
  ];
}

/**
 * Any parameter may name a host, such as the `record` of a recipe.
 *
 * @returns undefined unless the entries switch each name separately. An Approval, for one, stands for all of them.
 */
export function listSwitchedHosts({
  traffic = [],
}: Pick<DRApplicationSpec, 'traffic'>): string[] | undefined {
  const params = traffic.flatMap((entry) => entry.params ?? []);
  const isByName =
    traffic.every(({ workflowRef }) => workflowRef !== undefined) &&
    params.some(({ name }) => name === HOST_PARAMETER);
  return isByName ? [...new Set(params.map(({ value = '' }) => withoutRoot(String(value))))] : undefined;
}

const isDnsSwitch = ({ workflowRef }: TrafficEntry): boolean =>
  workflowRef?.name.startsWith('external-dns-') === true;

/**
 * Puts the proofs of adjacent names after all their switches. The names then share one interval of external-dns, and one that
 * fails its proof holds up no other.
 */
export function delayDnsProofs(traffic: readonly TrafficEntry[]): TrafficEntry[] {
  const ordered: TrafficEntry[] = [];
  const proofs: TrafficEntry[] = [];
  for (const entry of traffic) {
    if (entry.workflowRef?.name === DNS_PROOF) proofs.push(entry);
    else ordered.push(...(isDnsSwitch(entry) ? [] : proofs.splice(0)), entry);
  }
  return [...ordered, ...proofs];
}

/** The entries of each name that external-dns publishes, as `init` writes them: its switches, and then their proof. */
export function groupDnsEntries({
  traffic = [],
}: Pick<DRApplicationSpec, 'traffic'>): Record<string, string[]> {
  const groups: [host: string, entries: string[]][] = [];
  let switches: string[] = [];
  for (const entry of traffic) {
    const { name, workflowRef, params } = entry;
    const host = params?.find((one) => one.name === HOST_PARAMETER)?.value;
    if (workflowRef?.name === DNS_PROOF && host !== undefined && switches.length > 0)
      groups.push([withoutRoot(String(host)), [...switches, name]]);
    switches = isDnsSwitch(entry) ? [...switches, name] : [];
  }
  return Object.fromEntries(groups);
}
