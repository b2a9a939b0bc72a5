/** The work done on the clusters of one batch. Each batch has its own deadline, measured from its start. */
import type { SignedStatement } from '../../api/migration/signed-token.js';
import type { ArrivalTally } from './contract-steps.js';
import type { MigrationWarning } from './contract.js';
import {
  OVERRUN_MS,
  permanentFailuresOf,
  registeringGraceMs,
  startStageDeadline,
  timeoutFailure,
  type StageDeadline,
} from './deadline.js';
import {
  failAllClusters,
  namesExcept,
  type ClusterBatch,
  type ClusterBatchResult,
  type MigrationPorts,
} from './ports.js';

/** A deletion that does not complete within this time of being requested needs a new proof (M4.3). */
const REMOVE_WITHIN_MS = 20_000;

/** @param onProgress called with the number of finished clusters while others remain */
export function executeMigrationBatch(
  ports: MigrationPorts,
  batch: ClusterBatch,
  onProgress: (done: number) => void,
): Promise<ClusterBatchResult> {
  switch (batch.kind) {
    case 'deploy':
      return deploy(ports, batch);
    case 'register':
      return register(ports, batch, onProgress);
    case 'withdraw':
      return withdraw(ports, batch);
    case 'rollback':
      return rollBackBatch(ports, batch);
    case 'clean':
      return clean(ports, batch);
  }
}

/** A cluster is done once the target has its copy. */
async function deploy(ports: MigrationPorts, { clusters }: ClusterBatch): Promise<ClusterBatchResult> {
  const deadline = startStageDeadline(ports, ports.times.stageMs, { cancellable: true });
  const done: string[] = [];
  const warnings: MigrationWarning[] = [];
  while (done.length < clusters.length) {
    const rest = namesExcept(clusters, done);
    const collected = await deadline.call(ports.source.collect({ clusters: rest }));
    if (!collected.ok) return { done, failures: failAllClusters(rest, collected.failure) };
    const { packed, parcel } = collected.value;
    const applied = await deadline.forClusters(
      packed,
      (selection) => ports.target.applyParcel({ ...selection, parcel }),
      (response) => void warnings.push(...response.warnings),
    );
    done.push(...applied.done);
    if (applied.done.length < packed.length) return { done, failures: applied.failures };
  }
  return { done, failures: {}, warnings };
}

const REGISTERING = { cancellable: true, prompt: true };

/** A cluster is done once it is proven on the target. */
async function register(
  ports: MigrationPorts,
  { clusters }: ClusterBatch,
  onProgress: (done: number) => void,
): Promise<ClusterBatchResult> {
  const { source, target, times } = ports;
  const end = ports.now() + times.switchMs;
  const arrived = new Set<string>();
  const proven = new Set<string>();
  const recordArrivals = (response: ArrivalTally): void => {
    for (const name of response.arrived) arrived.add(name);
    for (const name of response.done) proven.add(name);
    if (response.done.length > 0 && proven.size < clusters.length) onProgress(proven.size);
  };
  const withoutCopy: ClusterBatchResult['failures'] = {};
  let isTargetSilent = false;
  const awaitProven: typeof target.awaitProven = (selection) => async (bounds) => {
    const response = await target.awaitProven(selection)(bounds);
    isTargetSilent = !response.ok && response.failure.reason === 'Timeout';
    return response;
  };
  /** @returns the clusters that the target cannot accept, which must not be flipped */
  const pollTarget = async (): Promise<string[]> => {
    const response = await awaitProven({ clusters: namesExcept(clusters, proven), waitMs: 0 })({
      // No decision depends on a poll, so it does not wait again for a target that has just failed to answer (M4.9).
      withinMs: isTargetSilent ? OVERRUN_MS : registeringGraceMs(times),
    });
    if (!response.ok) return [];
    recordArrivals(response.value);
    Object.assign(withoutCopy, permanentFailuresOf(response.value));
    return Object.keys(withoutCopy);
  };

  // A cluster that is flipped late would have no time to arrive (M3.5). Early arrivals are secured while the others are
  // still pending.
  const flips = await startStageDeadline(ports, times.switchMs / 2, REGISTERING).forClusters(
    clusters,
    source.flipPrepared,
    ({ open }) => (Object.keys(open).length > 0 ? pollTarget() : undefined),
  );
  // Klusterlets get their half of the time even if an outage delayed the flips.
  const deadline = startStageDeadline(ports, Math.max(end - ports.now(), times.switchMs / 2), REGISTERING);
  const waited = await deadline.forClusters(namesExcept(flips.done, proven), awaitProven, recordArrivals);
  // Poll once more, in case a cancellation ended the wait early or the response to a successful flip was lost.
  if (proven.size < clusters.length) await pollTarget();
  const failures = Object.entries({ ...withoutCopy, ...flips.failures, ...waited.failures }).filter(
    ([name]) => !proven.has(name),
  );
  return { done: [...proven], arrived: [...arrived], failures: Object.fromEntries(failures) };
}

/** A cluster is done once the source accepts it again. Only then does the target reject it (M4.5). */
async function withdraw(
  ports: MigrationPorts,
  { clusters, skipsTarget }: ClusterBatch,
): Promise<ClusterBatchResult> {
  const { source, target, times } = ports;
  const accepted: SignedStatement<'accepted'>[] = [];
  const flipped: string[] = [];
  const restored = await startStageDeadline(ports, times.switchMs).forClusters(
    clusters,
    source.restoreSource,
    (response) => {
      if (response.done.length > 0) accepted.push(response.accepted);
      flipped.push(...(response.flipped ?? []));
    },
  );
  if (skipsTarget === true) return restored;
  const deadline = startStageDeadline(ports, times.switchMs / 3);
  const arrived: string[] = [];
  const rejected = await deadline.forClusters(
    restored.done,
    (selection) => target.refuseCopies({ ...selection, accepted, flipped }),
    (response) => void arrived.push(...response.arrived),
  );
  const secured = await deadline.forClusters([...new Set(arrived)], target.awaitSecured);
  return {
    done: restored.done,
    failures: { ...restored.failures, ...rejected.failures },
    arrived,
    secured: secured.done,
  };
}

/**
 * A cluster is done once it is back on the source and its copy is gone. Both hubs are polled in turn, because a
 * klusterlet that was switching may end up on either. Back and secured are mutually exclusive: each means that the
 * klusterlet no longer has the other hub's credential.
 */
async function rollBackBatch(
  ports: MigrationPorts,
  { clusters, skipsTarget }: ClusterBatch,
): Promise<ClusterBatchResult> {
  const { source, target, times } = ports;
  const deadline = startStageDeadline(ports, times.switchMs);
  const back: SignedStatement<'back'>[] = [];
  const secured: string[] = [];
  const returned = await deadline.forClusters(clusters, source.awaitBack, async (response) => {
    if (response.done.length > 0) back.push(response.back);
    const open = Object.keys(response.open);
    if (skipsTarget === true || open.length === 0) return [];
    const seen = await target.awaitSecured({ clusters: open, waitMs: 0 })({ withinMs: times.lastAttemptMs });
    if (seen.ok) secured.push(...seen.value.done);
    return secured;
  });
  if (skipsTarget === true) return returned;
  // Accept these clusters on the target again, so that either hub accepts them when they reconnect.
  await deadline.forClusters(Object.keys(returned.failures), target.acceptCopies);
  const removed = await startStageDeadline(ports, times.stageMs).forClusters(returned.done, (selection) =>
    target.removeCopies({ ...selection, back }),
  );
  return {
    done: removed.done,
    failures: { ...returned.failures, ...removed.failures },
    arrived: secured,
    secured,
  };
}

/** A cluster is done once it is gone from the source. */
async function clean(ports: MigrationPorts, { clusters }: ClusterBatch): Promise<ClusterBatchResult> {
  const deadline = startStageDeadline(ports, ports.times.stageMs);
  const secured = await deadline.forClusters(clusters, ports.target.awaitSecured);
  const removed = await removeProven(ports, deadline, secured.done);
  const gone = await deadline.forClusters(removed.done, ports.source.awaitSourceGone);
  return {
    done: gone.done,
    secured: secured.done,
    failures: { ...secured.failures, ...removed.failures, ...gone.failures },
  };
}

/** Each deletion follows its own probe of the target, and is never retried without a new probe (M4.3). */
async function removeProven(
  ports: MigrationPorts,
  deadline: StageDeadline,
  clusters: string[],
): Promise<ClusterBatchResult> {
  const done: string[] = [];
  const failures: ClusterBatchResult['failures'] = {};
  const rest = (): string[] => namesExcept(clusters, done, Object.keys(failures));
  for (let pauseMs = 1000; ; pauseMs = Math.min(pauseMs * 2, ports.times.stageMs / 20)) {
    const isLast = deadline.hasPassed();
    const probed = await deadline.forClusters(rest(), ports.target.probe, async ({ done: proven, proof }) => {
      if (proven.length === 0) return;
      const response = await ports.source.removeSource({ proof })({ withinMs: REMOVE_WITHIN_MS, once: true });
      if (!response.ok) {
        if (isLast || response.failure.reason === 'Error')
          Object.assign(failures, failAllClusters(proven, response.failure));
        return;
      }
      done.push(...response.value.done);
      Object.assign(failures, permanentFailuresOf(response.value));
      if (isLast)
        for (const [name, message] of Object.entries(response.value.open))
          failures[name] = timeoutFailure(message);
    });
    Object.assign(failures, probed.failures);
    if (isLast || rest().length === 0) return { done, failures };
    await ports.sleep(pauseMs);
  }
}
