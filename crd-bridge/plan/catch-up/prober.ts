/** Has the workers ask whether the target of an owed step answers again (S9.20). */
import type { Reading } from '../../../api/plan/read-back/types.js';
import type { Step } from './steps.js';

export const PROBE_INTERVAL_MS = 15_000;

/** A reading that holds names the cluster that has answered. Any other has the cause of the silence. */
export type Prober = (step: Step) => Promise<Reading | undefined>;

/**
 * All steps and plans with the same address share one probe in each interval. While a cluster is silent, one probe also
 * stands for all its accounts, because hundreds of them would take the workers from the recovery.
 *
 * @param send gets the number of the interval
 */
export function createProber(send: (step: Step, interval: number) => ReturnType<Prober>): Prober {
  const probes = new Map<string | undefined, ReturnType<Prober>>();
  /** By cluster: the probe that stands for it, and the steps that have asked in this interval and in the one before. */
  const samples = new Map<string, ReturnType<Prober>>();
  let [asked, askedBefore] = [new Map<string, Step[]>(), new Map<string, Step[]>()];
  let current = 0;

  function probe(step: Step): ReturnType<Prober> {
    const reading = probes.get(step.address) ?? send(step, current);
    probes.set(step.address, reading);
    return reading;
  }

  return async (step) => {
    const interval = Math.floor(Date.now() / PROBE_INTERVAL_MS);
    if (interval !== current) {
      [current, askedBefore, asked] = [interval, asked, new Map<string, Step[]>()];
      probes.clear();
      samples.clear();
    }
    const { kind, name } = step.status.unreachable ?? {};
    if (kind !== 'Cluster') return probe(step);
    const cluster = JSON.stringify([step.action.site?.name, name]);
    const askers = asked.get(cluster) ?? [];
    askers.push(step);
    asked.set(cluster, askers);
    // A random one, so that no account whose own login hangs hides the cluster's return from the others.
    const candidates = askedBefore.get(cluster) ?? [];
    const sample =
      samples.get(cluster) ?? probe(candidates[Math.floor(Math.random() * candidates.length)] ?? step);
    samples.set(cluster, sample);
    const reading = await sample;
    return reading?.result === 'NotChecked' && reading.cluster === name ? reading : probe(step);
  };
}
