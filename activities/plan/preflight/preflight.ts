/**
 * Tests what every action of a plan would write, using server-side dry runs as the account that will run the plan.
 * Rendering uses the same code that executes the actions. Nothing is stored or started, and only token exchanges
 * are sent.
 */
import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { isStepType } from '../../../api/plan/actions/traits.js';
import { describeLiteralPlaceholder, placeholderIn } from '../../../api/plan/template/parameters.js';
import type { Policy } from '../../../api/plan/policy.js';
import { RenderError } from '../../../api/plan/template/render.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action, ActionType } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';
import { HANDLERS } from '../actions/index.js';
import { acceptedFinding, problemFinding, untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { EgressPolicy } from '../../core/egress.js';
import type { Attempt } from '../attempt/handler.js';
import { fromKubeError } from '../../core/kube-errors.js';
import { preflightWorkspace } from './preflight-workspace.js';
import { dryRunActionWrites, warnIfNoFieldValidation } from './preflight-writes.js';
import type { TriedStep } from './further-checks.js';
import { checkPodQuota } from './pod-quota.js';
import { listPredictedCrds, predictTask } from './predicted.js';
import type { PredictedWrite } from './predicted.js';
import { isTaken, listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';
import type { TargetConnector } from '../attempt/target.js';
import { createTargetConnector } from '../attempt/target.js';
import { findMoveAction } from '../gitops/move-steps.js';
import { buildCheckAttempt, connectAttempt } from './check-attempt.js';
import { isTolerated, tolerate, toleratedCheckMs, warnOfToleratedOutputs } from './tolerated.js';
import type { CloudIdentity } from '../cloud/identity.js';
import { checkCloudIdentity } from './cloud-identity.js';
import { findCreator, isAboutExistence } from './creators.js';
import { excuseBy, hasProblem, listStepsThatMayRunFirst, soften } from './cures.js';
import type { SilenceCheck } from './silent-clusters.js';
import type { WorkspaceInspector } from './preflight-workspace.js';
import { RELEASE_REVISION } from '../../../api/core/release.js';
import { asWarning } from '../../../api/core/warning.js';
import type { ActionPreflight, CheckedStep } from './checked-step.js';
import { refuseWriteToSurvivor } from '../actions/objects/losses/survivor.js';

export type { PreflightFinding } from '../../core/finding.js';
export { listOwnEndpoints } from '../../core/own-endpoints.js';
export { parseEndpoint } from '../../core/endpoints.js';
export { createPolicyCache } from '../attempt/policies.js';

export interface PreflightOptions {
  snapshot: Snapshot;
  /** The namespace of the executions. */
  namespace: string;
  /** The name of the execution, if the check is part of one. */
  executionName?: string;
  /** Number of steps whose dry runs may be in flight at once. Defaults to 1. */
  concurrency?: number;
  /** The risks that the execution accepts. */
  accept?: string[] | undefined;
  /** Another cluster, for which the plan was written (S10.15). */
  writtenFor?: string | undefined;
  /** Kubernetes client with the identity that the actions will use. */
  kube: KubeClient;
  /** The worker's own client, for the reads that a run also makes with it. Absent outside a worker. */
  management?: KubeClient;
  /** The identity of `kube`, for messages. */
  identity: string;
  /** The policy for plans in that namespace. */
  policy: Policy;
  /** Without it, no ServiceAccount token is exchanged. */
  cloud?: CloudIdentity;
  /** Restricts the hosts that actions may reach. */
  egress: EgressPolicy;
  /**
   * Whether the workers' egress lists may differ from `egress`. If so, a rejection that an allow list could override is
   * only a warning. Defaults to false.
   */
  listsUnknown?: boolean;
  /** Whether actions with a `site` are left untried, because only that site's workers can reach their targets. */
  skipsSites?: boolean;
  /** The positions of the actions that an assumed outage affects. They are not tried. */
  leaveOut?: ReadonlySet<string> | undefined;
  /** For a nested plan that is checked with its parent: the steps of other plans that may run first. */
  outerSteps?: readonly CheckedStep[];
  /** For readiness, which does not try the steps of nested plans: the kinds that each creates, by its name. */
  nestedKinds?: Record<string, string[]> | undefined;
  /** Adds findings to those of a step's dry run. */
  checkFurther?: (step: TriedStep) => Promise<PreflightFinding[]>;
  /** Absent if this process does not serve Terraform runs. */
  inspectWorkspace?: WorkspaceInspector | undefined;
  /** Its finding replaces all checks of a step. */
  checkSilence?: SilenceCheck;
  /** Once it is aborted, every remaining action has the problem `Timeout`. */
  signal: AbortSignal;
}

/** Timeout for checking one action. */
const ACTION_MS = 30_000;

const checkMsOf = (action: Action, snapshot: Snapshot): number =>
  isTolerated(action, snapshot) ? toleratedCheckMs(action) : ACTION_MS;

/** What the checks of all steps share. */
interface Pass extends PreflightOptions {
  run: RunIdentity;
  targets: TargetConnector;
  move: TriedStep['move'];
  /** The writes of the steps so far, by API server. */
  predicted: Map<string, PredictedWrite[]>;
  /** The API servers already checked for field validation support. */
  servers: Set<string>;
  /** A step calls it once its writes are in `predicted`. */
  onPredicted: () => void;
}

/** Checks all actions of a plan in an order in which they can run. Returns them in the order they are defined. */
export async function preflight(options: PreflightOptions): Promise<ActionPreflight[]> {
  const pass: Omit<Pass, 'onPredicted'> = {
    ...options,
    run: buildPreflightRun(options),
    targets: createTargetConnector(options.egress),
    move: findMoveAction(options.snapshot),
    predicted: predictOuterWrites(options),
    servers: new Set(),
  };
  const checks: Promise<CheckedStep>[] = [];
  for (const step of listPlannedSteps(options.snapshot)) {
    // A step needs the writes of those before it, but not the results of their dry runs.
    await new Promise<void>((onPredicted) => {
      const check = checkStep(step, { ...pass, onPredicted }).then((result) => ({ step, result }));
      checks.push(check);
      check.then(
        () => onPredicted(),
        () => onPredicted(),
      );
    });
    await checks.at(-(options.concurrency ?? 1));
    // Many actions need no I/O, and a worker must keep sending heartbeats meanwhile.
    await setImmediate();
  }
  const { compare } = new Intl.Collator('en', { numeric: true });
  const steps = await Promise.all(checks);
  excuseMissingObjects(
    steps.filter(({ step }) => isTaken(step)),
    options,
  );
  return steps.map(({ result }) => result).sort((a, b) => compare(a.at, b.at));
}

/** A nested plan excuses nothing here, because its steps are not known yet. */
function excuseMissingObjects(steps: readonly CheckedStep[], { snapshot }: PreflightOptions): void {
  for (const own of steps.filter(hasProblem)) {
    const before = listStepsThatMayRunFirst(own, steps, snapshot).filter(
      ({ result }) => result.type !== 'Plan',
    );
    own.result.findings = soften(own.result.findings, (problem) =>
      isAboutExistence(problem) ? excuseBy(findCreator(problem, own, before)) : undefined,
    );
  }
}

function predictOuterWrites({ outerSteps = [] }: PreflightOptions): Pass['predicted'] {
  const predicted: Pass['predicted'] = new Map();
  for (const { step, result } of outerSteps) {
    if (result.server === undefined) continue;
    const writes = result.writes.flatMap((write) => predictTask(write, step.body.action));
    predicted.set(result.server, [...(predicted.get(result.server) ?? []), ...writes]);
  }
  return predicted;
}

async function checkStep(step: PlannedStep, pass: Pass): Promise<ActionPreflight> {
  const { at, stage, workflow, body } = step;
  const { snapshot } = pass;
  const result: ActionPreflight = {
    at: positionOf(at),
    stage,
    workflow,
    action: body.action.name,
    type: body.action.type as ActionType,
    findings: warnOfLiterals(body),
    writes: [],
  };
  const untried = explainUntried(step, pass);
  if (untried === undefined) {
    result.findings.push(...warnOfToleratedOutputs(body, step.siblings, snapshot));
    const timeoutMs = checkMsOf(body.action, snapshot);
    await withBoundedSignal(pass.signal, timeoutMs, (signal) =>
      tryAction(buildCheckAttempt(pass.run, at, body, { ...pass, signal, timeoutMs }), result, pass),
    );
  } else result.findings.push(untried);
  return isTolerated(body.action, snapshot) ? { ...result, findings: result.findings.map(tolerate) } : result;
}

const buildPreflightRun = ({
  snapshot,
  namespace,
  accept,
  writtenFor,
  executionName,
}: PreflightOptions): RunIdentity => ({
  ...(accept !== undefined && { accept }),
  ...(writtenFor !== undefined && { writtenFor }),
  cluster: 'preflight',
  revision: RELEASE_REVISION,
  namespace,
  name: executionName ?? `${snapshot.plan.name}-preflight`.slice(-63),
  uid: randomUUID(),
  plan: snapshot.plan,
  operation: 'Execute',
  ...(snapshot.mode !== undefined && { mode: snapshot.mode }),
  runMode: snapshot.runMode,
  snapshot: { name: '', namespace: '', digest: '', parts: 0 },
});

/** Returns the finding for an action that is not tried at all. */
function explainUntried(
  { at, body: { action }, conditions, leftOut }: PlannedStep,
  { snapshot, skipsSites, leaveOut, signal }: PreflightOptions,
): PreflightFinding | undefined {
  if (conditions.stage === 'false')
    return untriedFinding('the condition (when) of its stage is false with these parameters');
  if (leaveOut?.has(positionOf(at)) === true)
    return untriedFinding('it depends on what is assumed to be down');
  // A check without a mode covers the hooks of all modes.
  const skip = snapshot.mode === undefined ? undefined : findModeSkip(action, snapshot, leftOut);
  if (skip !== undefined) return untriedFinding(skip.message);
  if (skipsSites === true && action.site !== undefined)
    return untriedFinding(`only the workers of site "${action.site.name}" can reach its target`);
  if (conditions.own === 'false')
    return untriedFinding('its condition (when) is false with these parameters');
  if (!signal.aborted) return undefined;
  return { level: 'problem', reason: 'Timeout', message: 'the preflight ran out of time before this action' };
}

/** Warns about parameter values that contain a placeholder. It is not expanded, which is rarely what was intended. */
function warnOfLiterals({ params }: ActionBody): PreflightFinding[] {
  return Object.entries(params).flatMap(([name, value]): PreflightFinding[] => {
    const found = placeholderIn(value);
    return found === undefined
      ? []
      : [
          {
            level: 'warning',
            reason: 'LiteralPlaceholder',
            message: asWarning('LiteralPlaceholder', describeLiteralPlaceholder(name, found)),
          },
        ];
  });
}

async function tryAction(local: Attempt, result: ActionPreflight, pass: Pass): Promise<void> {
  const { findings, type } = result;
  let tried: TriedStep | undefined;
  try {
    if (isStepType(type)) {
      findings.push(...(await checkWorkflowStep(local, pass)));
      return;
    }
    // The step is still tried, because its writes count for the later ones once the user has accepted it.
    const moved = refuseWriteToSurvivor(local);
    if (moved !== undefined) findings.push({ ...problemFinding(moved), ...moved.outputs });
    const attempt = await connectAttempt(local, pass.targets);
    if ('reason' in attempt) {
      findings.push(problemFinding(attempt));
      return;
    }
    result.server = attempt.kube.server;
    const obstacle = (await checkCloudIdentity(attempt)) ?? (await pass.checkSilence?.(attempt));
    if (obstacle !== undefined) {
      findings.push(obstacle);
      return;
    }
    const predicted = pass.predicted.get(attempt.kube.server) ?? [];
    pass.predicted.set(attempt.kube.server, predicted);
    tried = {
      attempt: { ...attempt, defined: listPredictedCrds(predicted) },
      handler: HANDLERS[type]({ egress: pass.egress }),
      earlier: [...predicted],
      move: pass.move,
    };
    tried.tasks = await tryHandler(tried, result, predicted, pass);
  } catch (error) {
    findings.push(errorToFinding(error, local));
  }
  if (tried !== undefined && !findings.some(({ reason }) => reason === 'Forbidden'))
    findings.push(...((await pass.checkFurther?.({ ...tried, isTried: findings.every(isTried) })) ?? []));
}

const isTried = ({ level, verdict }: PreflightFinding): boolean =>
  level !== 'untried' && !(level === 'warning' && verdict === 'notChecked');

/** Checks an action that workflow code executes itself. */
async function checkWorkflowStep(
  attempt: Attempt,
  { checkFurther, inspectWorkspace: inspect }: Pick<PreflightOptions, 'checkFurther' | 'inspectWorkspace'>,
): Promise<PreflightFinding[]> {
  if (attempt.task.type === 'Terraform') return preflightWorkspace(attempt, checkFurther && { inspect });
  return [
    attempt.task.type === 'Approval'
      ? acceptedFinding('it waits for an answer, and changes nothing')
      : untriedFinding('a nested plan has checks of its own'),
  ];
}

/** Runs the kind of preflight that the action type has, and adds its writes to `predicted`. */
async function tryHandler(
  { attempt, handler, earlier }: TriedStep,
  result: ActionPreflight,
  predicted: PredictedWrite[],
  { listsUnknown = false, servers, onPredicted }: Pass,
): Promise<NonNullable<TriedStep['tasks']>> {
  const { findings, type } = result;
  if (handler.inspect !== undefined) {
    onPredicted();
    findings.push(await handler.inspect(attempt, { listsUnknown }));
    return [];
  }
  if (handler.writes === undefined) {
    findings.push(untriedFinding(`${type} changes nothing in a cluster`));
    return [];
  }
  const writes = await handler.writes(attempt);
  if (!writes.ok) {
    findings.push({ ...problemFinding(writes), object: writes.object });
    return [];
  }
  result.writes.push(...writes.tasks.map(({ operation, object }) => ({ operation, object })));
  if (writes.notStarted !== undefined)
    findings.push(warningFinding('failed', 'NotFound.toStart', writes.notStarted));
  else if (writes.warning !== undefined) {
    findings.push({ level: 'warning', reason: 'Warning', message: writes.warning });
  }
  predicted.push(...writes.tasks.flatMap((task) => predictTask(task, attempt.action)));
  onPredicted();
  await dryRunActionWrites(writes.tasks, attempt, findings, earlier);
  for (const { object } of type === 'Job' ? writes.tasks : [])
    findings.push(...(await checkPodQuota(object, attempt)));
  const unchecked = await warnIfNoFieldValidation(writes.tasks, attempt, servers);
  if (unchecked !== undefined) findings.push(unchecked);
  return writes.tasks;
}

export function errorToFinding(error: unknown, attempt: Attempt): PreflightFinding {
  if (error instanceof RenderError) {
    switch (error.reason) {
      case 'UndefinedParameter':
        return untriedFinding(`${error.message}; or pass it with -p`);
      case 'UndefinedOutput':
        return untriedFinding('it uses outputs of earlier actions, which exist only in a run');
      default:
        return { level: 'problem', reason: error.reason, message: error.message };
    }
  }
  if (error instanceof KubeError)
    return problemFinding(fromKubeError(error, { identity: attempt.identity, effect: 'None' }));
  if (attempt.signal.aborted) {
    return {
      level: 'problem',
      reason: 'Timeout',
      message: `no response within ${attempt.task.timeoutMs / 1000} s`,
      isTransient: true,
    };
  }
  throw error;
}
