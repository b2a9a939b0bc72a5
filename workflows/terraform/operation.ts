import { CancellationScope, condition, continueAsNew, patched } from '@temporalio/workflow';
import { parseOperationId } from '../../api/terraform/operation-terms.js';
import { startActivities, startQueue } from './activities.js';
import type { TfOperationInput } from './contract.js';
import type { OperationEndNews, Refused } from './contract-activities.js';
import { checkOperationOrigin } from './origin.js';
import { createTeller } from './operation-teller.js';
import type { Teller } from './operation-teller.js';
import { watchOperation } from './operation-watch.js';

/** The longest wait at one full host. Waits start short, because another host may have capacity. */
const MAX_HOST_WAIT_MS = 30_000;
/** The number of start attempts before the workflow continues as new. */
const MAX_ASKS = 200;
const BOUNDS_ASKS = 'bounds-asks-of-full-hosts';

/**
 * Runs one plan or apply: hands it to a host and watches it until it ends. It outlives its run and never gives up, so
 * an unresponsive host is waited for indefinitely (T7.5).
 */
export async function tfOperation(input: TfOperationInput): Promise<OperationEndNews> {
  checkOperationOrigin(input);
  const teller = createTeller(input);
  let hostId = input.carried?.hostId;
  let revision = input.carried?.revision ?? 0;
  for (;;) {
    if (hostId === undefined) {
      const started = await startSomewhere(input, teller);
      if (started.kind === 'refused') return notStarted(input, started);
      ({ hostId } = started);
    }
    const place = { hostId, revision };
    // A started operation is watched until it ends, even if this workflow is canceled.
    const seen = await CancellationScope.nonCancellable(() => watchOperation(input, place, teller));
    switch (seen.kind) {
      case 'ended':
        await CancellationScope.nonCancellable(teller.last);
        return seen.end;
      case 'long':
        await CancellationScope.nonCancellable(teller.last);
        return continueAsNew<typeof tfOperation>({ ...input, carried: { hostId, revision: seen.revision } });
      case 'elsewhere':
        hostId = undefined;
        revision = seen.revision;
    }
  }
}

/** Retries the start until a host accepts the operation or it is permanently rejected. */
async function startSomewhere(
  input: TfOperationInput,
  teller: Teller,
): Promise<{ kind: 'started'; hostId: string } | Refused> {
  const { run, operation, place, times, waitingSince: since = Date.now() } = input;
  for (let asks = 1; ; asks += 1) {
    const waitMs = Math.min(2 * (Date.now() - since), MAX_HOST_WAIT_MS);
    const scope = new CancellationScope();
    void scope
      .run(async () => {
        await condition(() => false, times.hostQueue, { summary: 'waiting for a host' });
        teller.waits({
          reason: 'NoHost',
          message: `no worker is polling task queue "${startQueue(input.cluster, place)}"; the run continues as soon as one does${place.mode === 'local' ? '. Start a worker with --iac-local-execution, or use executionMode agent or k8s' : ''}`,
        });
      })
      .catch(() => undefined);
    const answer = await startActivities(input, `start ${operation}`)
      .tfStartOperation({ run, operation, place, since, waitMs })
      .finally(() => {
        scope.cancel();
      });
    if (answer.kind !== 'full') {
      teller.waits(undefined);
      return answer.kind === 'started' ? { kind: 'started', hostId: answer.hostId } : answer;
    }
    teller.waits({ reason: 'HostFull', message: answer.message });
    await condition(() => false, times.hostFull, { summary: 'the host is full' });
    if (asks >= MAX_ASKS && patched(BOUNDS_ASKS)) {
      await teller.last();
      const { carried: _, ...unstarted } = input;
      // A cancellation does not carry over to the next Temporal run.
      if (!CancellationScope.current().consideredCancelled)
        await continueAsNew<typeof tfOperation>({ ...unstarted, waitingSince: since });
    }
  }
}

function notStarted({ operation }: TfOperationInput, refused: Refused): OperationEndNews {
  const { reason, message } = refused;
  const verdict = { phase: 'failed', reason, message } as const;
  return {
    verdict:
      parseOperationId(operation)?.kind === 'apply'
        ? { kind: 'apply', verdict: { ...verdict, hasNoEffect: true } }
        : { kind: 'plan', verdict },
    inDoubt: [],
    inDoubtCount: 0,
  };
}
