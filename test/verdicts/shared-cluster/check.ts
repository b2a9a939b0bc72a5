/** Plays many histories at once, shrinks the first that fails, and counts how often each rule applied. */
import { openCluster } from './cluster.js';
import type { Cluster } from './cluster.js';
import { listSmallerHistories } from './histories.js';
import type { History } from './histories.js';
import { RULES } from './oracle.js';
import type { Rule } from './oracle.js';
import { play } from './play.js';
import type { Result } from './play.js';

/** A history mostly waits, so several share a stack. */
const LANES = 10;
/** The histories that share a namespace for their plans, whose executions pile up until it is deleted. */
const BATCH = 100;
const SHRINK_MS = Number(process.env.DROVER_MODEL_SHRINK_SECONDS ?? 180) * 1000;

export interface NamedHistory {
  name: string;
  history: History;
}
type Played = NamedHistory & Result;

const print = (text: string) => process.stderr.write(`${text}\n`);

const describeFailure = ({ name, history, violations, trace }: Played): string =>
  [
    `${name}: DROVER_MODEL_HISTORY='${JSON.stringify(history)}'`,
    ...violations.map(({ rule, text }) => `  breaks "${rule}": ${text}`),
    ...trace.map((line) => `    ${line}`),
  ].join('\n');

async function playAll(all: NamedHistory[], cluster: Cluster, onPlayed?: (one: Played) => void) {
  const played: Played[] = [];
  const queue = all.entries();
  const lane = async (namespace: string) => {
    for (const [index, one] of queue) {
      played[index] = { ...one, ...(await play(one.history, cluster, namespace)) };
      onPlayed?.(played[index]);
    }
  };
  await Promise.all(cluster.sites.map(lane));
  return played;
}

/** Removes one part at a time, for as long as the same rule is broken. */
async function shrink(failed: Played, cluster: Cluster, deadline: number): Promise<Played> {
  if (Date.now() >= deadline) return failed;
  const candidates = listSmallerHistories(failed.history).map((history) => ({ name: 'shrunk', history }));
  const smaller = (await playAll(candidates, cluster)).find(({ violations }) =>
    violations.some(({ rule }) => rule === failed.violations[0].rule),
  );
  return smaller === undefined ? failed : shrink(smaller, cluster, deadline);
}

async function withCluster<T>(work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = await openCluster(LANES);
  try {
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

const hasFailed = ({ violations }: Played) => violations.length > 0;

/** @returns a description of each failure, and the rules that applied to no history */
export async function checkHistories(all: NamedHistory[]): Promise<{ failures: string[]; unused: Rule[] }> {
  const played: Played[] = [];
  const onPlayed = (one: Played) => {
    if (hasFailed(one) || process.env.DROVER_MODEL_TRACE) print(describeFailure(one));
    if (played.push(one) % 20 === 0) print(`played ${played.length} of ${all.length} histories`);
  };
  for (let first = 0; first < all.length; first += BATCH)
    await withCluster((cluster) => playAll(all.slice(first, first + BATCH), cluster, onPlayed));
  const counts = RULES.map((rule) => ({
    rule,
    applied: played.filter(({ applied }) => applied.includes(rule)).length,
    broken: played.filter(({ violations }) => violations.some((one) => one.rule === rule)).length,
  }));
  for (const { rule, applied, broken } of counts)
    print(`rule "${rule}" applied to ${applied} of ${all.length} histories, and ${broken} broke it`);
  const failed = played.filter(hasFailed);
  if (failed.length > 0 && SHRINK_MS > 0) {
    const shrunk = await withCluster((cluster) => shrink(failed[0], cluster, Date.now() + SHRINK_MS));
    if (shrunk !== failed[0]) failed.unshift(shrunk);
  }
  const unused = counts.filter(({ applied }) => applied === 0).map(({ rule }) => rule);
  return { failures: failed.map(describeFailure), unused };
}
