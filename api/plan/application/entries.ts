/** The entries of an application, as its plans and surveys use them. The functions are pure. */
import { delayDnsProofs, groupDnsEntries, listSwitchedHosts } from './hosts.js';
import type { DataEntry, DRApplicationSpec, TrafficEntry } from './schema.js';

export type Entry = TrafficEntry & Partial<DataEntry>;

const DEFAULT_TRAFFIC: TrafficEntry[] = [{ name: 'all' }];

/** What Stop and Start leave alone, and what else accounts for pods and claims. */
export function buildSurveyScope(spec: DRApplicationSpec): Pick<DRApplicationSpec, 'gitOps' | 'switch'> & {
  namespaces: string[];
  exclude: string[];
  covered: string[];
  hasTraffic: boolean;
  hosts: string[] | undefined;
  dnsEntries: Record<string, string[]> | undefined;
} {
  const { namespaces, exclude = [], data = [], traffic, gitOps } = spec;
  const moved = data.flatMap(({ workflowRef, covers }) => (workflowRef === undefined ? [] : covers));
  return {
    namespaces,
    exclude: [...new Set([...exclude, ...moved])],
    covered: data.flatMap(({ covers }) => covers),
    hasTraffic: traffic?.length !== 0,
    hosts: listSwitchedHosts(spec),
    // A switch may leave both sites without an Ingress.
    dnsEntries: spec.switch === undefined ? groupDnsEntries(spec) : undefined,
    gitOps,
    switch: spec.switch,
  };
}

/** The entries that have a step, by stage. */
export const listStepEntries = ({
  data = [],
  traffic = DEFAULT_TRAFFIC,
}: DRApplicationSpec): Record<'data' | 'traffic', Entry[]> => ({
  data: data.filter(({ disposable }) => disposable !== true),
  traffic: delayDnsProofs(traffic),
});

/** Whether a person must answer for an entry or for a rejoin. */
export const needsApprovers = (spec: DRApplicationSpec): boolean =>
  Object.values(listStepEntries(spec))
    .flat()
    .some(({ workflowRef, rejoinRef }) => workflowRef === undefined || rejoinRef !== undefined);

/** The entries of each workflow of a stage. Adjacent ones without a workflow share one Approval. */
export function groupEntries(stage: 'data' | 'traffic', spec: DRApplicationSpec): Entry[][] {
  const groups: Entry[][] = [];
  for (const entry of listStepEntries(spec)[stage]) {
    const last = groups.at(-1);
    if (last !== undefined && (last[0]?.workflowRef ?? entry.workflowRef) === undefined) last.push(entry);
    else groups.push([entry]);
  }
  return groups;
}
