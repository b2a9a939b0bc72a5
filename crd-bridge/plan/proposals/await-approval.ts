/**
 * Keeps a proposal from starting until users have approved it (O8.4). No workflow exists yet, so the bridge counts the
 * answers itself. Each step is one status write, and the next reconcile continues from whatever status a crash left.
 */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { approvalOutcomeOf, withAnswers } from '../../../api/plan/actions/approval-answers.js';
import type { ProposalSpec, ProposalStatus } from '../../../api/plan/schema/proposal.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { StartDecision } from '../../core/kind.js';
import { refOf } from '../../core/object-ref.js';
import { claimExecution } from '../start/hold.js';
import { problemsToRefusal, rejectStart, StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { findProposalAnswers } from '../status/answers.js';
import { waitingStatus } from '../status/projection.js';
import type { CachedExecution, DrDeps } from '../types.js';
import {
  describeAnswer,
  describeProposal,
  isUndecidedProposal,
  openProposal,
  withProposal,
} from './status.js';
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import { describeProposedLoss, findTimeTarget } from '../objectives/targets.js';
import type { CheckDeps } from '../readiness/check-workflow.js';
import { resolvePlanServiceAccount } from '../start/account.js';

type ProposalDeps = CheckDeps &
  Pick<DrDeps, 'caches' | 'events' | 'isAdmitted' | 'kube' | 'settings' | 'snapshots' | 'writer'>;

/** Reconciles again with the status that was just written. */
const AGAIN: StartDecision = { kind: 'wait', ms: 0 };

/**
 * @param snapshot what the execution would run now, before `valueFrom` is resolved
 * @returns undefined if the execution is no proposal, or was approved for this snapshot
 * @throws {@link StartRejectedError} if the proposal was rejected, has expired or no longer matches the plan
 */
export async function awaitApproval(
  deps: ProposalDeps,
  execution: CachedExecution,
  snapshot: Snapshot,
): Promise<StartDecision | undefined> {
  const { approval } = execution.spec;
  if (approval === undefined) return undefined;
  const state = execution.status?.approval;
  if (state === undefined) return open(deps, execution, approval, snapshot);
  const outcome = approvalOutcomeOf(state);
  if (outcome === 'Rejected') throw new StartRejectedError(describeProposal(state));
  // A digest covers generations, so it never matches again. Failing now spares the approvers a useless answer.
  if (digestOf(deps, snapshot) !== state.digest) {
    return rejectStart(
      'PlanChanged',
      `not started: plan "${execution.spec.planRef}", one of its workflows or a nested plan changed after this run was proposed; check the change, then propose the run again`,
    );
  }
  if (outcome === 'Approved') return removeUnverifiedAnswers(deps, execution);
  const remainingMs = Date.parse(state.expires ?? '') - deps.kube.now();
  if (!(remainingMs > 0)) {
    return rejectStart(
      'ApprovalExpired',
      `not started: it had ${state.answers.length} of ${state.quorum} approvals when it expired at ${state.expires} (spec.approval.timeout); to run the plan, propose it again`,
    );
  }
  return (await recordAnswers(deps, execution, state)) ? AGAIN : { kind: 'wait', ms: remainingMs };
}

function digestOf({ snapshots }: ProposalDeps, snapshot: Snapshot): string {
  const located = snapshots.locate(snapshot);
  if (!located.ok) throw new StartRejectedError(located.refusal);
  return located.ref.digest;
}

async function open(
  deps: ProposalDeps,
  execution: CachedExecution,
  approval: ProposalSpec,
  snapshot: Snapshot,
): Promise<StartDecision> {
  // Admission does not see a trigger's executions, and users should not be asked to approve a run that cannot start.
  const compiled = compileRun({ snapshot });
  if (!compiled.ok) throw new StartRejectedError(problemsToRefusal(compiled.problems));
  const account = resolvePlanServiceAccount(snapshot.plan, deps.settings);
  const loss = await describeProposedLoss(deps, { execution, snapshot, account });
  const asked = openProposal(execution, approval, digestOf(deps, snapshot));
  const state =
    loss === undefined ? asked : { ...asked, message: `${asked.message} When proposed, ${loss}.` };
  if ((await claimExecution(deps, execution)) === undefined) return { kind: 'refused' };
  // Except in a fenced drill, the clock runs while the proposal waits.
  const { rto } = (drillSpecOf(snapshot) === undefined && findTimeTarget(execution.spec, snapshot)) || {};
  const written = await writeProposal(
    deps,
    execution,
    (current) => current.status?.approval ?? state,
    rto && { objectives: { rto } },
  );
  if (written !== undefined) {
    deps.events.record(execution, {
      type: 'Normal',
      reason: 'ApprovalRequested',
      action: 'Approve',
      message: describeProposal(state).message,
    });
  }
  return AGAIN;
}

/** @returns whether the status changed */
async function recordAnswers(
  deps: ProposalDeps,
  execution: CachedExecution,
  before: ProposalStatus,
): Promise<boolean> {
  const { namespace = '', annotations } = execution.metadata;
  const trust = deps.settings.answers;
  const verified = trust.verified && deps.isAdmitted(namespace);
  const requester = verified ? annotations?.[ANNOTATIONS.requestedBy] : undefined;
  const written = await writeProposal(deps, execution, (current) =>
    withAnswers(
      current.status?.approval ?? before,
      findProposalAnswers(current, { ...trust, verified }),
      requester,
    ),
  );
  for (const answer of written?.answers.slice(before.answers.length) ?? []) {
    deps.events.record(execution, {
      type: 'Normal',
      reason: answer.decision === 'Approve' ? 'ProposalApproved' : 'ProposalRejected',
      action: 'Approve',
      message: describeAnswer(answer),
      key: answer.user,
    });
  }
  return written !== undefined;
}

/**
 * The write depends on the resourceVersion, so a decision and a concurrent cancel cannot both take effect.
 *
 * @returns the state that was written, if it differs from the stored one
 */
async function writeProposal(
  { writer, caches, kube }: ProposalDeps,
  execution: CachedExecution,
  next: (current: CachedExecution) => ProposalStatus,
  initial: CachedExecution['status'] = {},
): Promise<ProposalStatus | undefined> {
  const now = new Date(kube.now()).toISOString();
  const result = await writer.status(caches.executions, refOf(execution), (current) => {
    if (!isUndecidedProposal(current)) return undefined;
    const state = next(current);
    const wait = { ...describeProposal(state), generation: current.metadata.generation };
    return withProposal(waitingStatus({ ...initial, ...current.status }, wait, now), state, now);
  });
  return result.kind === 'written' ? result.object.status?.approval : undefined;
}

/** Without admission, the answer stays on the object, where it would also answer the run's first Approval action. */
async function removeUnverifiedAnswers(
  { writer, caches }: ProposalDeps,
  execution: CachedExecution,
): Promise<StartDecision | undefined> {
  const result = await writer.metadata(caches.executions, refOf(execution), ({ metadata, status }) => {
    if (status?.temporal !== undefined || metadata.annotations === undefined) return undefined;
    const { [ANNOTATIONS.approve]: _, [ANNOTATIONS.reject]: __, ...annotations } = metadata.annotations;
    return { annotations };
  });
  return result.kind === 'unchanged' ? undefined : AGAIN;
}
