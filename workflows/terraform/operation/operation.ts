import { CancellationScope, condition, continueAsNew } from '@temporalio/workflow';
import { parseOperationId } from '../../../api/terraform/operation/terms.js';
import { isPatched } from '../../core/patches.js';
import { startActivities, startQueue } from '../activities.js';
import type { TfOperationInput } from '../contract.js';
import type { OperationEndUpdate, TfRefusedAnswer } from '../contract/activities.js';
import { checkOperationOrigin } from '../run/origin.js';
import { createOperationReporter } from './reporter.js';
import type { OperationReporter } from './reporter.js';
import { watchOperationOnHost } from './watch.js';

/** The longest wait at one full host. Waits start short, because another host may have capacity. */
const MAX_HOST_WAIT_MS = 30_000;
/** The number of start attempts before the workflow continues as new. */
const MAX_START_ATTEMPTS = 200;

/**
 * Runs one plan or apply: hands it to a host and watches it until it ends. It outlives its run and never gives up, so
 * an unresponsive host is waited for indefinitely (T7.5).
 */
export async function tfOperation(input: TfOperationInput): Promise<OperationEndUpdate> {
  checkOperationOrigin(input);
  const reporter = createOperationReporter(input);
  let hostId = input.carried?.hostId;
  let revision = input.carried?.revision ?? 0;
  for (;;) {
    if (hostId === undefined) {
      const started = await startOnAnyHost(input, reporter);
      if (started.kind === 'refused') return notStarted(input, started);
      ({ hostId } = started);
    }
    const place = { hostId, revision };
    // A started operation is watched until it ends, even if this workflow is cancelled.
    const result = await CancellationScope.nonCancellable(() => watchOperationOnHost(input, place, reporter));
    switch (result.kind) {
      case 'ended':
        await CancellationScope.nonCancellable(reporter.flush);
        return result.end;
      case 'long':
        await CancellationScope.nonCancellable(reporter.flush);
        return continueAsNew<typeof tfOperation>({
          ...input,
          carried: { hostId, revision: result.revision },
        });
      case 'elsewhere':
        hostId = undefined;
        revision = result.revision;
    }
  }
}

/** Retries the start until a host accepts the operation or it is permanently rejected. */
async function startOnAnyHost(
  input: TfOperationInput,
  reporter: OperationReporter,
): Promise<{ kind: 'started'; hostId: string } | TfRefusedAnswer> {
  const { run, operation, place, times, waitingSince: since = Date.now() } = input;
  for (let attempts = 1; ; attempts += 1) {
    const waitMs = Math.min(2 * (Date.now() - since), MAX_HOST_WAIT_MS);
    const scope = new CancellationScope();
    void scope
      .run(async () => {
        await condition(() => false, times.hostQueue, { summary: 'waiting for a host' });
        reporter.setWaiting({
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
      reporter.setWaiting(undefined);
      return answer.kind === 'started' ? { kind: 'started', hostId: answer.hostId } : answer;
    }
    reporter.setWaiting({ reason: 'HostFull', message: answer.message });
    await condition(() => false, times.hostFull, { summary: 'the host is full' });
    if (attempts >= MAX_START_ATTEMPTS && isPatched('bounds-asks-of-full-hosts')) {
      await reporter.flush();
      const { carried: _, ...unstarted } = input;
      // A cancellation does not carry over to the next Temporal run.
      if (!CancellationScope.current().consideredCancelled)
        await continueAsNew<typeof tfOperation>({ ...unstarted, waitingSince: since });
    }
  }
}

function notStarted({ operation }: TfOperationInput, refused: TfRefusedAnswer): OperationEndUpdate {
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
