/** The API requests and CPU time that work on a placement hub causes. */
import { classifyRequest, counterDeltas, readApiCounters } from './api-requests.js';
import { machineBusySeconds, readProcessUsage } from './processes.js';
import { sum } from './statistics.js';
import type { System } from './system.js';

/** The managed clusters' agents make these writes, not the hub's controller. */
const AGENT_WRITES = /(manifestworks|managedclusterviews|managedclusters)\/status$/;

export interface HubCosts {
  requests: Map<string, number>;
  /** Includes Events. */
  writes: number;
  agentWrites: number;
  /** By process, and for the whole `machine`. */
  cpuSeconds: Record<string, number>;
}

/** Returns a function that reads the costs since this call. */
export async function meterHubCosts(
  system: System,
  extraPids: Record<string, number>,
): Promise<() => Promise<HubCosts>> {
  const pids = Object.entries({ ...(await system.pids()), ...extraPids });
  const readCpu = async (): Promise<Map<string, number>> => {
    const used = new Map([['machine', (await machineBusySeconds()) ?? 0]]);
    for (const [name, pid] of pids) used.set(name, (await readProcessUsage(pid))?.cpuSeconds ?? 0);
    return used;
  };
  const [before, cpuBefore] = [await readApiCounters(system.kube), await readCpu()];
  return async () => {
    const cpuSeconds = Object.fromEntries(counterDeltas(await readCpu(), cpuBefore));
    const requests = counterDeltas((await readApiCounters(system.kube)).requests, before.requests);
    const writes = [...requests].filter(([counter]) => ['write', 'event'].includes(classifyRequest(counter)));
    const count = (byAgents: boolean): number =>
      sum(writes.filter(([counter]) => AGENT_WRITES.test(counter) === byAgents).map(([, n]) => n));
    return { requests, writes: count(false), agentWrites: count(true), cpuSeconds };
  };
}
