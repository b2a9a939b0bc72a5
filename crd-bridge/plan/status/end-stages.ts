/**
 * Cleans up the stages of a run that was ended externally. Stages cancel themselves if they can. Otherwise they are
 * terminated and settled from their histories. Until then the run is not finished and the plan stays locked.
 */
import type { StageStatus } from '../../../api/plan/types.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { RunDescription, Runs } from '../../../temporal/runs.js';
import type { PlanOperation, RunBounds, SettlementInput } from '../../../workflows/plan/contract.js';
import { sealedSettlement } from '../../../workflows/plan/seals/sealed.js';
import type { SettledAction, StageUpdate } from '../../../workflows/plan/contract/updates.js';
import type { Log } from '../../core/log.js';
import type { ExecutionLogFields } from '../log-fields.js';
import { inspectStageRuns } from './stage-runs.js';
import type { InterruptedStage } from './stage-runs.js';

/** How long stages get to cancel themselves before the bridge terminates and settles them. */
const STAGES_WAIT_MS = 120_000;

export interface EndStagesDeps {
  runs: Pick<
    Runs,
    'describeChild' | 'stageResult' | 'terminate' | 'readStageActions' | 'unfinished' | 'settlements'
  >;
  cluster: string;
  sealer: Pick<Sealer, 'seal' | 'verify'>;
  bounds: RunBounds;
  /** A stage or settlement whose task no worker has picked up for this long is assumed to be stuck. */
  taskWaitMs: number;
  log: Log;
}

/** The progress of ending a run's stages. */
export type StagesEnd =
  /** Part of the run may still be active. Poll again. `message` is a noun phrase that can follow "waiting for". */
  | { kind: 'acting'; message: string }
  | {
      kind: 'over';
      /** Final statuses for the stages that had none. */
      stages: StageUpdate[];
      /** For an Execute, the actions that a rollback within the run has undone. */
      undone: string[];
      /** One message for each stage whose interrupted actions could not be settled, with the cause. */
      unsettled: string[];
    };

/**
 * Ends the stages of a run that closed without a final update. Level-triggered: every workflow that it terminates or
 * starts is found by ID on the next call, so calling it again recovers from a crash at any point.
 *
 * @param shown the run as recorded in status, and its log fields
 * @param now milliseconds since the Unix epoch
 */
export async function endOrphanedStages(
  deps: EndStagesDeps,
  run: RunDescription,
  shown: { operation: PlanOperation; stages: readonly StageStatus[]; fields: ExecutionLogFields },
  now: number,
): Promise<StagesEnd> {
  const { open, torn, stages, undone } = await inspectStageRuns(deps.runs, run, shown);
  if (open.length > 0) {
    const isLate = now >= (run.closeTime?.getTime() ?? 0) + STAGES_WAIT_MS;
    const stuck = open.filter((stage) => isLate || isStuck(deps, stage, now));
    for (const { workflowId } of stuck) await terminate(deps, workflowId, run, shown.fields);
    return { kind: 'acting', message: `stages that are still running: ${open.map(idOf).join(', ')}` };
  }
  const settlements = await Promise.all(torn.map((stage) => settleStage(deps, stage, now)));
  const waiting = settlements.flatMap((settlement) =>
    settlement.kind === 'waiting' ? [settlement.message] : [],
  );
  if (waiting.length > 0) return { kind: 'acting', message: waiting.join('; ') };
  const at = run.closeTime?.toISOString() ?? new Date(now).toISOString();
  const ended: StageUpdate[] = [];
  for (const [index, stage] of torn.entries()) {
    const known = shown.stages[stage.index];
    const settlement = settlements[index];
    if (!stage.isShown || known === undefined) continue;
    const settled = settlement?.kind === 'settled' ? settlement.settled : [];
    ended.push({
      ...buildInterruptedUpdate(stage.index, known, at),
      settled,
      ...(await deps.runs.readStageActions(stage)),
    });
  }
  return {
    kind: 'over',
    stages: [...stages, ...ended],
    undone,
    unsettled: settlements.flatMap((settlement) =>
      settlement.kind === 'unsettled' ? [settlement.message] : [],
    ),
  };
}

const idOf = ({ workflowId }: { workflowId: string }): string => workflowId;

/** Whether a stage cannot cancel itself, because its workflow task keeps failing or no worker picks it up. */
function isStuck(
  { taskWaitMs }: Pick<EndStagesDeps, 'taskWaitMs'>,
  { failing, waiting }: RunDescription,
  now: number,
): boolean {
  const isTaskUnclaimed = waiting?.what === 'workflow' && now - waiting.since.getTime() >= taskWaitMs;
  return failing !== undefined || isTaskUnclaimed;
}

async function terminate(
  { runs, log }: EndStagesDeps,
  workflowId: string,
  run: RunDescription,
  fields: ExecutionLogFields,
): Promise<void> {
  const sent = await runs.terminate(
    workflowId,
    `run "${run.workflowId}" has ended and this workflow could not finish on its own; the bridge settles its interrupted actions`,
  );
  log.warn({ ...fields, workflowId, sent }, 'terminated a leftover workflow of a finished run');
}

type SettlementState =
  | { kind: 'settled'; settled: SettledAction[] }
  | { kind: 'waiting'; message: string }
  /** It cannot be settled now. A settlement that is waiting for a worker still continues once one is available. */
  | { kind: 'unsettled'; message: string };

async function settleStage(
  deps: EndStagesDeps,
  { workflowId, runId }: InterruptedStage,
  now: number,
): Promise<SettlementState> {
  const { runs, cluster, bounds, sealer, taskWaitMs } = deps;
  const settlement = await runs.settlements.getState({ cluster, workflowId }, (input) =>
    isSettlementOf(runId, input, sealer),
  );
  switch (settlement.kind) {
    case 'none':
    case 'foreign': {
      const { actions, plans } = await runs.unfinished({ workflowId, runId });
      if (actions.length + plans.length === 0) return { kind: 'settled', settled: [] };
      const input = { cluster, workflowId, runId, bounds };
      const seal = sealer.seal('settlement', sealedSettlement(input));
      await runs.settlements.start({ ...input, seal }, { replaces: settlement.kind === 'foreign' });
      return { kind: 'waiting', message: describeSettlement(workflowId) };
    }
    case 'open': {
      const waitedMs = settlement.waiting === undefined ? 0 : now - settlement.waiting.since.getTime();
      if (!settlement.isAnswered && waitedMs >= taskWaitMs)
        return {
          kind: 'unsettled',
          message: `no worker is available to settle the interrupted actions of "${workflowId}"`,
        };
      const waitsFor = settlement.waitsFor === undefined ? '' : `: ${settlement.waitsFor}`;
      return { kind: 'waiting', message: `${describeSettlement(workflowId)}${waitsFor}` };
    }
    case 'failed':
      return {
        kind: 'unsettled',
        message: `the interrupted actions of "${workflowId}" could not be settled: ${settlement.message}`,
      };
    case 'ended':
      return { kind: 'settled', settled: settlement.settled };
  }
}

/** Whether the bridge started this settlement. One started by anyone else proves nothing about the stage. */
const isSettlementOf = async (
  runId: string,
  input: SettlementInput,
  sealer: EndStagesDeps['sealer'],
): Promise<boolean> =>
  input.runId === runId &&
  (await sealer.verify('settlement', sealedSettlement(input), input.seal)).kind === 'sealed';

const describeSettlement = (workflowId: string): string =>
  `the settlement of the interrupted actions of "${workflowId}"`;

/** Builds the status update for a stage whose own details are lost. */
function buildInterruptedUpdate(index: number, known: StageStatus, at: string): StageUpdate {
  const { workflowExecutions: _, ...header } = known;
  return {
    index,
    interrupted: true,
    status: {
      ...header,
      phase: 'Failed',
      reason: 'Interrupted',
      message: 'the stage was ended with its run',
      completionTime: at,
    },
  };
}
