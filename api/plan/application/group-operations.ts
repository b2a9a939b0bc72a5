/** What one request for a group does to each of its applications, or why it leaves one out (O10.19). Pure. */
import { groupDeadlineSeconds } from '../../core/start-deadline.js';
import type { ViewOperation } from '../../core/view/model.js';
import { findViewedCondition } from '../../core/view/parts.js';
import { CHECK_READINESS_ANNOTATION } from '../readiness/names.js';
import { isAutomaticCatchUp } from '../runs/automatic-catch-up.js';
import { isOpenRun } from '../runs/links.js';
import type { DRPlanExecution } from '../types.js';
import { describeNewExecution } from '../view/new-execution.js';
import { listRunOperations } from '../view/operations.js';
import { listRunWaits, type RunWait } from '../view/waits.js';
import { describeDataAtRisk } from './data-age.js';
import { findOtherSite, movePlanName } from './moves.js';
import { decideNextMove, findMoveRun, type Move, type NextMove } from './next-move.js';
import type { DRApplication } from './schema.js';
import { isRecent, summarizeSites } from './sites.js';
import { listLastingGaps, summarizeApplication } from './summary.js';

export type GroupRequest = { from: string } & (
  | { action: 'move'; runMode: 'Planned' | 'Emergency' }
  /** A proposal has no stage. */
  | { action: 'approve'; stage?: string | undefined }
  | { action: 'cancel' | 'check' }
);

export interface GroupItem {
  application: DRApplication;
  /** What happens, or without an operation why nothing does. It does not name the application, so equal ones can be joined. */
  text: string;
  /** What may be lost or left behind. */
  risks?: string[] | undefined;
  operation?: Pick<ViewOperation, 'permissions' | 'write' | 'addInputs'> | undefined;
  /** The execution on which the operation sets annotations. */
  run?: DRPlanExecution | undefined;
}

/** @param now Unix milliseconds */
export function listGroupItems(moves: readonly Move[], request: GroupRequest, now: number): GroupItem[] {
  if (request.action === 'check') return listChecks(moves, now);
  if (request.action === 'move') return listMoves(moves, request, now);
  return moves.flatMap((move) => {
    const run = findMoveRun(move);
    // A catch-up stops the old site of a move that has finished.
    const isMoving = run !== undefined && isOpenRun(run) && !isAutomaticCatchUp(run);
    return isMoving ? listRequests(move.application, run, request) : [];
  });
}

/** The stage of an Approval action. */
export const findStageOf = ({ status }: DRPlanExecution, { step }: RunWait): string | undefined =>
  status?.stageStatuses?.[Number.parseInt(step ?? '', 10)]?.name;

export const isApproval = ({ kind }: RunWait): boolean => kind === 'Approval' || kind === 'Proposal';

/** Who has moved the data has not yet switched the traffic, so one request approves one stage. */
function listRequests(application: DRApplication, run: DRPlanExecution, request: GroupRequest): GroupItem[] {
  const waits = listRunWaits(run);
  const offered = listRunOperations(run, waits, {}).filter(({ id }) => id === request.action);
  if (request.action !== 'approve')
    return offered.map((operation) => ({ application, run, operation, text: operation.description ?? '' }));
  return waits
    .filter((wait) => isApproval(wait) && findStageOf(run, wait) === request.stage)
    .map(({ step, message }) => {
      const operation = offered.find((one) => one.step === step);
      return operation?.inputs.some(({ type }) => type === 'params') === true
        ? { application, text: 'Its approval asks for values, so answer it on the page of its run.' }
        : { application, run, operation, text: message };
    });
}

/**
 * One survey shows whether the sites answer. It is the first application's, so that the choice outlasts the dialog. The others are
 * only checked if that may change whether they can move.
 */
function listChecks(moves: readonly Move[], now: number): GroupItem[] {
  const idle = moves
    .map(({ application }) => application)
    .filter(({ status }) => status?.move?.running !== true);
  return idle
    .filter((one, index) => index === 0 || needsCheck(one, now))
    .map((application) => {
      const { metadata, spec, status } = application;
      const planRef = movePlanName(metadata.name, findOtherSite(application, status?.activeSite ?? ''));
      return {
        application,
        text: 'Both of its sites are read now.',
        operation: describeNewExecution({
          spec: { planRef, operationType: 'Execute', runMode: 'Preview' },
          account: spec.serviceAccountName,
          annotations: { [CHECK_READINESS_ANNOTATION]: `at ${new Date(now).toISOString()}` },
        }),
      };
    });
}

const needsCheck = (application: DRApplication, now: number): boolean =>
  !isRecent(application.status?.surveyedAt, now) ||
  listLastingGaps(application).length > 0 ||
  findViewedCondition(application.status, 'Ready')?.reason === 'ChecksFailed';

type MoveRequest = Extract<GroupRequest, { action: 'move' }>;

function listMoves(moves: readonly Move[], request: MoveRequest, now: number): GroupItem[] {
  const summaries = moves.map(({ application }) => summarizeApplication(application));
  const silent = summarizeSites(summaries, now).flatMap(({ name, answers }) =>
    answers === false ? name : [],
  );
  const isEmergency = request.runMode === 'Emergency';
  const startDeadlineSeconds = groupDeadlineSeconds(moves.length);
  return moves.map((move): GroupItem => {
    const { application, to } = move;
    const next = decideNextMove(move, { runMode: request.runMode, preempt: isEmergency });
    if (!('spec' in next))
      return {
        application,
        text: next.kind === 'there' ? `It is at ${to} already.` : 'It is moving already.',
      };
    const obstacle = findObstacle(move, next, { ...request, silent, now });
    if (obstacle !== undefined) return { application, text: obstacle };
    const gaps = listLastingGaps(application).map(({ message }) => message);
    return {
      application,
      text: describeMove(to, next),
      risks: isEmergency ? [describeDataAtRisk(application, to, now) ?? [], gaps].flat() : undefined,
      operation: describeNewExecution({
        spec: { ...next.spec, startDeadlineSeconds },
        account: application.spec.serviceAccountName,
      }),
    };
  });
}

type NewRun = Extract<NextMove, { spec: object }>;

function describeMove(to: string, { kind, spec }: NewRun): string {
  if (spec.preempt === true) return `Its planned move to ${to} is stopped, and goes on as an emergency.`;
  return kind === 'continue' ? `Its unfinished move to ${to} goes on.` : `It moves to ${to}.`;
}

function findObstacle(
  { application, to }: Move,
  next: NewRun,
  { from, runMode, silent, now }: MoveRequest & { silent: readonly string[]; now: number },
): string | undefined {
  if (silent.includes(to)) return `Its other site, ${to}, does not answer.`;
  if (runMode === 'Planned' && silent.includes(from))
    return `Only an emergency move can leave ${from}, which does not answer.`;
  if (runMode === 'Planned' && next.kind === 'continue' && next.run.spec.runMode === 'Emergency')
    return 'Its unfinished move is an emergency move, so choose that mode to finish it.';
  // A move that goes on depends on its own progress, and no survey runs during one.
  if (next.kind === 'continue' || next.spec.preempt === true) return undefined;
  if (application.status?.move?.running === true) return `It is moving to ${from}.`;
  if (!isRecent(application.status?.surveyedAt, now))
    return 'Its sites have not been checked lately, so check them first.';
  const [gap] = runMode === 'Planned' ? listLastingGaps(application) : [];
  return gap && `A planned move is refused for this gap: ${gap.message}`;
}
