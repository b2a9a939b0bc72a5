/** Runs whose workflow is no more (T16.3). */
import {
  ActivityFailure,
  CancellationScope,
  ChildWorkflowFailure,
  condition,
  executeChild,
  isCancellation,
  patched,
} from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import { cutSummary } from '../core/text.js';
import { childIds, TF_TIMES, TF_WORKFLOWS } from './contract.js';
import type { ClosedRun, TfSettleInput } from './contract.js';
import { hasTurn } from './queue.js';
import type { tfSettle } from './settle.js';
import { AGAIN_MS, drop, look } from './workspace-state.js';
import type { Workspace } from './workspace-state.js';

/** Looks what is left of a run whose workflow is said to be no more, and settles what it has begun. */
export async function settleClosed(workspace: Workspace, closed: ClosedRun): Promise<void> {
  const { bridge, entity, queue, settling } = workspace;
  if (settling.has(closed.run)) return;
  const confirmed = await bridge.tfConfirmClosed(entity.say(closed));
  if (confirmed.kind === 'alive') return;
  if (confirmed.kind === 'over') {
    drop(workspace, closed.run);
    return;
  }
  const { former } = confirmed;
  await look(workspace);
  const { held, turn } = workspace.found.slot;
  const hasSlot = held?.kind === 'run' && held.holder === closed.run;
  const { cluster, namespace, name, uid } = entity.identity;
  settling.add(closed.run);
  const input: TfSettleInput = {
    cluster,
    workspace: { namespace, name, uid },
    closed,
    ...(confirmed.place !== undefined && { place: confirmed.place }),
    ...(hasSlot && { turn }),
    ...(former !== undefined && {
      former: { uid: former.uid },
      ...(former.turn !== undefined && { turn: former.turn }),
    }),
    times: { ...TF_TIMES, ...entity.desired().spec.times },
  };
  // A run that had no turn has begun nothing, and is ended without looking for it.
  settle(workspace, input, hasSlot || former !== undefined || hasTurn(queue, closed.run)).catch(
    (error: unknown) => {
      if (!isCancellation(error)) throw error;
    },
  );
}

async function settle(workspace: Workspace, input: TfSettleInput, hasBegun: boolean): Promise<void> {
  const { bridge, entity, settling, inbox } = workspace;
  const { run, name, workflowId } = input.closed;
  try {
    const result = hasBegun
      ? await stopping(workspace, input, () =>
          executeChild<typeof tfSettle>(TF_WORKFLOWS.settle, {
            workflowId: childIds.settle(workflowId),
            args: [input],
            staticSummary: cutSummary(`settles ${name}`),
          }),
        )
      : {
          phase: 'failed' as const,
          reason: input.closed.how === 'lost' ? 'RunLost' : 'RunTerminated',
          message: 'the workflow of the run ended while it waited for its turn; nothing was done',
        };
    const { namespace } = entity.identity;
    await bridge.tfEndRun(entity.say({ run: { namespace, name, uid: run }, ...result }));
    inbox.put({ kind: 'gone', run });
    inbox.put({ kind: 'look' });
  } catch (error) {
    // It goes on after all, or is gone.
    if (error instanceof ActivityFailure) return;
    const mayAgain =
      error instanceof WorkflowExecutionAlreadyStartedError || error instanceof ChildWorkflowFailure;
    if (!mayAgain) throw error;
    // An earlier epoch's has not ended yet, or somebody has ended this one: it is begun anew.
    await condition(() => false, AGAIN_MS, { summary: 'settles it anew' });
    inbox.put({ kind: 'closed', closed: input.closed });
  } finally {
    settling.delete(run);
  }
}

/** A plan that has begun is stopped, not awaited; epochs of earlier builds await it. */
const STOPS_PLANS = 'stops-plans-of-closed-runs';

/** Has the plans of a run stopped while it is settled: nobody wants them any more. Its apply is awaited (T16.3). */
async function stopping<T>(
  { bridge, entity }: Workspace,
  { closed, times }: TfSettleInput,
  work: () => Promise<T>,
): Promise<T> {
  if (!patched(STOPS_PLANS)) return work();
  const stop = (order: 'interrupt' | 'kill') => bridge.tfStopPlans(entity.say({ ...closed, order }));
  await stop('interrupt');
  const scope = new CancellationScope();
  const killing = scope.run(async () => {
    await condition(() => false, times.kill, { summary: 'waits for interrupted plans' });
    await CancellationScope.nonCancellable(() => stop('kill'));
  });
  try {
    return await work();
  } finally {
    scope.cancel();
    // A kill under way is awaited; one that fails says no more than that nothing is left to be killed.
    await killing.catch(() => undefined);
  }
}
