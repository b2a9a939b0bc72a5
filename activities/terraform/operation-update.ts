/** Builds the operation updates that workflows receive. They hold small facts, never file contents (T17.2). */
import { MAX_RESOURCE_ROWS } from '../../api/terraform/bounds.js';
import {
  addDoubts,
  findInDoubtAfterLoss,
  createInstanceCollector,
} from '../../api/terraform/engine/apply-progress.js';
import type { OperationRecord, OperationView } from '../../api/terraform/operation/operation.js';
import type { InDoubt, OperationResult } from '../../api/terraform/operation/result.js';
import {
  evaluateApplyResult,
  evaluatePlanResult,
  type ApplyVerdict,
  type PlanVerdict,
} from '../../api/terraform/operation/verdict.js';
import type { OperationEndUpdate, OperationUpdate } from '../../workflows/terraform/contract/activities.js';
import type { IacServer } from './iac-server.js';
import { readStateInstances } from '../../shared/terraform/operation/state-file.js';
import { withStateFile, readPublicOutputs } from './outputs.js';

const REPORT_LIMIT = `changes after the first ${MAX_RESOURCE_ROWS} may be in doubt without being listed`;

/** Whether an operation has reached a final state. */
export const isOperationFinished = ({ state }: OperationRecord): boolean =>
  state !== 'prepared' && state !== 'started';

/**
 * Builds the update for an operation.
 *
 * @param nameOf returns the display name of a host
 */
export async function buildOperationUpdate(
  server: IacServer,
  view: OperationView,
  nameOf: (hostId: string) => string,
): Promise<OperationUpdate> {
  const { operation, record, revision, heartbeatAt, step, waiting, moves, control } = view;
  const hostId = record.state === 'started' ? record.runner.hostId : resultOf(record)?.runner.hostId;
  const end = await buildEndUpdate(server, view);
  return {
    operation: operation.id,
    revision,
    state: record.state,
    // Resource IDs may be long, so they are sent once, at the end.
    moves: moves.map(({ id: _, ...move }) => move),
    ...(hostId !== undefined && { host: nameOf(hostId) }),
    ...(step !== undefined && { step }),
    ...(waiting !== undefined && end === undefined && { waiting }),
    ...(heartbeatAt !== undefined && { heartbeatAt }),
    ...(control.interrupt !== undefined && { isInterrupted: true }),
    ...(end !== undefined && { end }),
  };
}

function resultOf(record: OperationRecord): OperationResult | undefined {
  switch (record.state) {
    case 'ended':
      return record.result;
    case 'lost':
      return record.found;
    case 'prepared':
    case 'started':
    case 'revoked':
      return undefined;
  }
}

async function buildEndUpdate(
  server: IacServer,
  view: OperationView,
): Promise<OperationEndUpdate | undefined> {
  const { operation, record } = view;
  const { run, kind } = operation;
  const none = { inDoubt: [], inDoubtCount: 0 };
  if (!isOperationFinished(record)) return undefined;
  if (record.state === 'revoked') return { verdict: { kind: 'revoked', reason: record.reason }, ...none };
  const result = resultOf(record);
  const cause = record.state === 'lost' && record.proof.kind === 'podsEnded' ? record.proof.cause : undefined;
  const found = {
    ...(result === undefined ? none : { inDoubt: result.inDoubt, inDoubtCount: result.inDoubtCount }),
    ...(result?.engine !== undefined && { engine: result.engine }),
  };
  if (kind === 'plan') {
    const verdict = withCause(planVerdict(result), cause);
    const plan = verdict.phase === 'planned' ? await server.plan(run) : undefined;
    const made = plan === undefined ? {} : { plan: { digest: plan.planDigest, facts: plan.plan } };
    const outputs = plan && (await readOutputsForAction(server, operation, plan.plan.hasChanges));
    return { verdict: { kind: 'plan', verdict, ...made }, ...found, ...outputs };
  }
  return buildApplyEndUpdate(server, view, { result, cause, found });
}

/** Later steps of a DR plan read the outputs, also if no apply follows (T14.1). */
async function readOutputsForAction(
  server: IacServer,
  { id, run }: OperationView['operation'],
  hasChanges: boolean,
): ReturnType<typeof readPublicOutputs> {
  const { type, specs } = await server.pin(run);
  const isLastStep = type === 'plan_only' || !hasChanges;
  return specs?.recovery !== undefined && isLastStep ? readPublicOutputs(server, id) : undefined;
}

/** What an operation's record says about its end. */
interface RecordedEnd {
  result: OperationResult | undefined;
  cause: string | undefined;
  found: Pick<OperationEndUpdate, 'inDoubt' | 'inDoubtCount' | 'engine'>;
}

async function buildApplyEndUpdate(
  server: IacServer,
  { operation, record, moves, heartbeatAt }: OperationView,
  { result, cause, found }: RecordedEnd,
): Promise<OperationEndUpdate> {
  const { id, run } = operation;
  const { state } = await server.slot(run);
  const outputs = await readPublicOutputs(server, id, moves);
  // Heartbeats may know more than the runner's directory: it could not be read, or a power loss has cut its log.
  const isRebooted = record.state === 'lost' && record.proof.kind === 'otherBoot';
  const moveCount = Math.max(moves.length, result?.moves.length ?? 0);
  const needsHeartbeats = moveCount > 0 && (result?.state === undefined || isRebooted);
  const reported = needsHeartbeats ? await findInDoubtResources(server, id, moves) : [];
  const verdict = withCause(applyVerdict(result, heartbeatAt), cause);
  const isLost = verdict.phase === 'apply_unknown' && verdict.reason === 'RunnerLost';
  const limit = isLost && moveCount >= MAX_RESOURCE_ROWS ? REPORT_LIMIT : undefined;
  return {
    verdict: { kind: 'apply', verdict: withCause(verdict, limit) },
    ...found,
    ...addDoubts(found, reported),
    ...(state !== undefined && {
      state: { serial: state.serial, lineage: state.lineage, resourceCount: state.resourceCount },
    }),
    ...outputs,
  };
}

async function findInDoubtResources(
  server: IacServer,
  operation: string,
  moves: OperationView['moves'],
): Promise<InDoubt[]> {
  const known = await withStateFile(
    server,
    operation,
    async (file) => (await readStateInstances(file)).known,
  );
  return findInDoubtAfterLoss(moves, known ?? createInstanceCollector());
}

const withCause = <T extends PlanVerdict | ApplyVerdict>(verdict: T, cause: string | undefined): T =>
  cause !== undefined && 'message' in verdict
    ? { ...verdict, message: `${verdict.message}; ${cause}` }
    : verdict;

const planVerdict = (result: OperationResult | undefined): PlanVerdict =>
  result === undefined
    ? { phase: 'lost', message: "the plan's runner was lost without reporting a result" }
    : evaluatePlanResult(result);

function applyVerdict(
  result: OperationResult | undefined,
  lastHeartbeatAt: string | undefined,
): ApplyVerdict {
  if (result !== undefined) return evaluateApplyResult(result);
  const last =
    lastHeartbeatAt === undefined
      ? 'its runner never sent a heartbeat, so the whole plan is in doubt although no resources are listed'
      : `its runner's last heartbeat was at ${lastHeartbeatAt}; changes started after that are not listed as in doubt`;
  return {
    phase: 'apply_unknown',
    reason: 'RunnerLost',
    message: `the outcome of the apply is unknown; ${last}`,
  };
}
