import { ACTIVITY_TYPES } from '../../../api/plan/actions/table.js';
import { activityOf, traitsOf } from '../../../api/plan/actions/traits.js';
import { compactOutputs } from '../../../api/plan/undo/lean-outputs.js';
import type {
  ActionActivities,
  ActionOutcome,
  ActionTask,
  WorkerActivities,
} from '../../../workflows/plan/contract/tasks.js';
import { createJournalWrappers } from '../journal/journaled-activities.js';
import { createStepRecords } from '../objects/step-records.js';
import { HANDLERS } from './index.js';
import { captureAction, runAction, settleAction, findActionTargets } from '../attempt/attempt.js';
import { cleanUpAction } from '../attempt/clean-up.js';
import { decideStep } from '../attempt/decide.js';
import { evaluateStage } from '../attempt/evaluate.js';
import type { Handler } from '../attempt/handler.js';
import { createHeartbeats, steadyHeartbeats } from '../../core/heartbeats.js';
import { createIdentityCheck } from '../../core/identity.js';
import type { ActivityDeps } from '../deps.js';
import { createManagementProbe } from '../attempt/management-probe.js';
import { createPolicyCache } from '../attempt/policies.js';
import type { AttemptDeps } from '../attempt/prepare.js';
import { sendSiteHeartbeats } from '../attempt/site-heartbeat.js';
import { createSnapshotStore } from '../attempt/snapshots.js';
import { createTargetConnector } from '../attempt/target.js';
import { verifyApprovalAnswer, verifySteerRequest } from '../attempt/verify-answer.js';
import { createPriorStore } from '../objects/prior-store.js';
import { createTaskVerifier } from '../attempt/task-verifier.js';
import { createNamespaceLabelReader } from '../attempt/fence.js';
import { createCredentialBroker } from '../cloud/broker.js';

/** There may be a thousand waits, and each heartbeat costs about 3 ms of CPU. */
const WAIT_HEARTBEAT_MS = 10_000;

/** Creates the plan activities: one per action type, plus those shared by all types. */
export function createActionActivities(deps: ActivityDeps): WorkerActivities {
  const handlers = new Map<string, Handler>(ACTIVITY_TYPES.map((type) => [type, HANDLERS[type](deps)]));
  const attemptDeps: AttemptDeps = {
    kube: deps.kube,
    snapshots: createSnapshotStore(deps.kube),
    targets: createTargetConnector(deps.egress, deps.traceRequest),
    credentials: createCredentialBroker(deps),
    log: deps.log,
    controllerIdentity: deps.controllerIdentity,
    confirmIdentity: createIdentityCheck(),
    policies: createPolicyCache(deps.kube),
    namespaceLabels: createNamespaceLabelReader(),
    heartbeats: createHeartbeats(),
    notes: deps.notes,
    verifier: createTaskVerifier(deps),
    priors: createPriorStore(deps),
    records: createStepRecords(deps),
    simulatesPods: deps.simulatesPods,
    slots: deps.slots,
    probeManagement: createManagementProbe(deps.kube),
  };
  const journaled = createJournalWrappers(deps.journal);
  const handlerOf = ({ type }: ActionTask): Handler => {
    const handler = handlers.get(type);
    // A forged task may name any type.
    if (handler === undefined) throw new Error(`no activity implements action type ${String(type)}`);
    return handler;
  };
  // Only the task determines what runs. The activity name is just a label for the Web UI.
  const createActivity = (one: AttemptDeps) => async (task: ActionTask) =>
    toLeanOutcome(task, await journaled.act(task, one, (fenced) => runAction(task, handlerOf(task), fenced)));
  const waitDeps = { ...attemptDeps, heartbeats: steadyHeartbeats(WAIT_HEARTBEAT_MS) };
  const [act, wait] = [createActivity(attemptDeps), createActivity(waitDeps)];
  const actOrPoll = (task: ActionTask): Promise<ActionOutcome> =>
    (task.poll === undefined ? act : wait)(task);
  const actions = Object.fromEntries(
    ACTIVITY_TYPES.map((type) => [activityOf(type), traitsOf(type).isWait === true ? wait : actOrPoll]),
  ) as unknown as ActionActivities;
  return {
    ...actions,
    decide: (task) => decideStep(task, attemptDeps),
    targets: (task) =>
      journaled.targets(task, attemptDeps, (fenced) => findActionTargets(task, handlerOf(task), fenced)),
    capture: (task) =>
      journaled.capture(task, attemptDeps, (fenced) => captureAction(task, handlerOf(task), fenced)),
    cleanUp: (task) =>
      journaled.cleanUp(task, attemptDeps, (fenced) => cleanUpAction(task, handlerOf(task), fenced)),
    settle: async (task) =>
      toLeanOutcome(
        task,
        await journaled.settle(task, attemptDeps, (fenced) => settleAction(task, handlerOf(task), fenced)),
      ),
    awaitRelease: (task) => journaled.awaitRelease(task, waitDeps, () => Promise.resolve()),
    evaluate: (task) => evaluateStage(task, attemptDeps),
    siteHeartbeat: () => sendSiteHeartbeats(attemptDeps),
    vouch: (task) => verifyApprovalAnswer(task, attemptDeps.verifier),
    verifyRequest: (task) => verifySteerRequest(task, attemptDeps.verifier),
  };
}

/** Compacts an outcome's outputs if the workflow supports the lean form. */
const toLeanOutcome = (task: ActionTask, outcome: ActionOutcome): ActionOutcome =>
  task.lean !== true || outcome.phase === 'Skipped' || outcome.outputs === undefined
    ? outcome
    : { ...outcome, ...compactOutputs(outcome.outputs) };
