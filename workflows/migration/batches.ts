/** The work done on the clusters of one batch. Each batch has its own deadline, measured from its start. */
import type { Statement } from '../../api/migration/voucher.js';
import type { Arrivals } from './contract-steps.js';
import type { Warning } from './contract.js';
import { errorsOf, startDeadline, timedOut, type Deadline } from './deadline.js';
import { failing, without, type Batch, type BatchResult, type Ports } from './ports.js';

/** A deletion that does not complete within this time of being requested needs a new proof (M4.3). */
const REMOVE_WITHIN_MS = 20_000;

/** @param onProgress called with the number of finished clusters while others remain */
export function carryOutBatch(
  ports: Ports,
  batch: Batch,
  onProgress: (done: number) => void,
): Promise<BatchResult> {
  switch (batch.kind) {
    case 'deploy':
      return deploy(ports, batch);
    case 'register':
      return register(ports, batch, onProgress);
    case 'withdraw':
      return withdraw(ports, batch);
    case 'rollback':
      return bringBack(ports, batch);
    case 'clean':
      return clean(ports, batch);
  }
}

/** A cluster is done once the target has its copy. */
async function deploy(ports: Ports, { clusters }: Batch): Promise<BatchResult> {
  const deadline = startDeadline(ports, ports.times.stageMs, { cancellable: true });
  const done: string[] = [];
  const warnings: Warning[] = [];
  while (done.length < clusters.length) {
    const rest = without(clusters, done);
    const collected = await deadline.ask(ports.source.collect({ clusters: rest }));
    if (!collected.ok) return { done, failures: failing(rest, collected.failure) };
    const { packed, parcel } = collected.value;
    const applied = await deadline.each(
      packed,
      (selection) => ports.target.applyParcel({ ...selection, parcel }),
      (answer) => void warnings.push(...answer.warnings),
    );
    done.push(...applied.done);
    if (applied.done.length < packed.length) return { done, failures: applied.failures };
  }
  return { done, failures: {}, warnings };
}

/** A cluster is done once it is proven on the target. */
async function register(
  ports: Ports,
  { clusters }: Batch,
  onProgress: (done: number) => void,
): Promise<BatchResult> {
  const { source, target, times } = ports;
  const end = ports.now() + times.switchMs;
  const arrived = new Set<string>();
  const proven = new Set<string>();
  const note = (answer: Arrivals): void => {
    for (const name of answer.arrived) arrived.add(name);
    for (const name of answer.done) proven.add(name);
    if (answer.done.length > 0 && proven.size < clusters.length) onProgress(proven.size);
  };
  const withoutCopy: BatchResult['failures'] = {};
  /** @returns the clusters that the target cannot accept, which must not be flipped */
  const look = async (): Promise<string[]> => {
    const answer = await target.awaitProven({ clusters: without(clusters, proven), waitMs: 0 })({
      withinMs: times.lastAttemptMs,
    });
    if (!answer.ok) return [];
    note(answer.value);
    Object.assign(withoutCopy, errorsOf(answer.value));
    return Object.keys(withoutCopy);
  };

  // A cluster that is flipped late would have no time to arrive (M3.5). Early arrivals are secured while the others are
  // still pending.
  const flips = await startDeadline(ports, times.switchMs / 2, { cancellable: true }).each(
    clusters,
    source.flipPrepared,
    ({ open }) => (Object.keys(open).length > 0 ? look() : undefined),
  );
  // Klusterlets get their half of the time even if an outage delayed the flips.
  const deadline = startDeadline(ports, Math.max(end - ports.now(), times.switchMs / 2), {
    cancellable: true,
  });
  const waited = await deadline.each(without(flips.done, proven), target.awaitProven, note);
  // Poll once more, in case a cancellation ended the wait early or the response to a successful flip was lost.
  if (proven.size < clusters.length) await look();
  const failures = Object.entries({ ...withoutCopy, ...flips.failures, ...waited.failures }).filter(
    ([name]) => !proven.has(name),
  );
  return { done: [...proven], arrived: [...arrived], failures: Object.fromEntries(failures) };
}

/** A cluster is done once the source accepts it again. Only then does the target reject it (M4.5). */
async function withdraw(ports: Ports, { clusters, skipsTarget }: Batch): Promise<BatchResult> {
  const { source, target, times } = ports;
  const accepted: Statement<'accepted'>[] = [];
  const flipped: string[] = [];
  const restored = await startDeadline(ports, times.switchMs).each(
    clusters,
    source.restoreSource,
    (answer) => {
      if (answer.done.length > 0) accepted.push(answer.accepted);
      flipped.push(...(answer.flipped ?? []));
    },
  );
  if (skipsTarget === true) return restored;
  const deadline = startDeadline(ports, times.switchMs / 3);
  const arrived: string[] = [];
  const refused = await deadline.each(
    restored.done,
    (selection) => target.refuseCopies({ ...selection, accepted, flipped }),
    (answer) => void arrived.push(...answer.arrived),
  );
  const secured = await deadline.each([...new Set(arrived)], target.awaitSecured);
  return {
    done: restored.done,
    failures: { ...restored.failures, ...refused.failures },
    arrived,
    secured: secured.done,
  };
}

/**
 * A cluster is done once it is back on the source and its copy is gone. Both hubs are polled in turn, because a
 * klusterlet that was switching may end up on either. Back and secured are mutually exclusive: each means that the
 * klusterlet no longer has the other hub's credential.
 */
async function bringBack(ports: Ports, { clusters, skipsTarget }: Batch): Promise<BatchResult> {
  const { source, target, times } = ports;
  const deadline = startDeadline(ports, times.switchMs);
  const back: Statement<'back'>[] = [];
  const secured: string[] = [];
  const returned = await deadline.each(clusters, source.awaitBack, async (answer) => {
    if (answer.done.length > 0) back.push(answer.back);
    const open = Object.keys(answer.open);
    if (skipsTarget === true || open.length === 0) return [];
    const seen = await target.awaitSecured({ clusters: open, waitMs: 0 })({ withinMs: times.lastAttemptMs });
    if (seen.ok) secured.push(...seen.value.done);
    return secured;
  });
  if (skipsTarget === true) return returned;
  // Accept these clusters on the target again, so that either hub accepts them when they reconnect.
  await deadline.each(Object.keys(returned.failures), target.acceptCopies);
  const removed = await startDeadline(ports, times.stageMs).each(returned.done, (selection) =>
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
async function clean(ports: Ports, { clusters }: Batch): Promise<BatchResult> {
  const deadline = startDeadline(ports, ports.times.stageMs);
  const secured = await deadline.each(clusters, ports.target.awaitSecured);
  const removed = await removeProven(ports, deadline, secured.done);
  const gone = await deadline.each(removed.done, ports.source.awaitSourceGone);
  return {
    done: gone.done,
    secured: secured.done,
    failures: { ...secured.failures, ...removed.failures, ...gone.failures },
  };
}

/** Each deletion follows its own probe of the target, and is never retried without a new probe (M4.3). */
async function removeProven(ports: Ports, deadline: Deadline, clusters: string[]): Promise<BatchResult> {
  const done: string[] = [];
  const failures: BatchResult['failures'] = {};
  const rest = (): string[] => without(clusters, done, Object.keys(failures));
  for (let pauseMs = 1000; ; pauseMs = Math.min(pauseMs * 2, ports.times.stageMs / 20)) {
    const isLast = deadline.hasPassed();
    const probed = await deadline.each(rest(), ports.target.probe, async ({ done: proven, proof }) => {
      if (proven.length === 0) return;
      const answer = await ports.source.removeSource({ proof })({ withinMs: REMOVE_WITHIN_MS, once: true });
      if (!answer.ok) {
        if (isLast || answer.failure.reason === 'Error')
          Object.assign(failures, failing(proven, answer.failure));
        return;
      }
      done.push(...answer.value.done);
      Object.assign(failures, errorsOf(answer.value));
      if (isLast)
        for (const [name, message] of Object.entries(answer.value.open)) failures[name] = timedOut(message);
    });
    Object.assign(failures, probed.failures);
    if (isLast || rest().length === 0) return { done, failures };
    await ports.sleep(pauseMs);
  }
}
