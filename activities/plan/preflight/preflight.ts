/**
 * Tests what every action of a plan would write, using server-side dry runs as the account that will run the plan.
 * Rendering uses the same code that executes the actions. Nothing is stored, sent or started.
 */
import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { pino } from 'pino';
import { findDescriptor } from '../../../api/plan/actions/table.js';
import { isStepType } from '../../../api/plan/actions/traits.js';
import { fieldManager, idempotencyKey } from '../../../api/plan/naming.js';
import { describeLiteralPlaceholder, placeholderIn } from '../../../api/plan/template/parameters.js';
import type { Policy } from '../../../api/plan/policy.js';
import { collectWhenReferences, listUntypedParameters } from '../../../api/plan/template/references.js';
import { RenderError } from '../../../api/plan/template/render.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { mergeStageParameters, resolveBody, workflowAt } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action, ActionType } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { evaluateWhen } from '../../../api/plan/when/when.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract-tasks.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';
import { HANDLERS } from '../actions/index.js';
import { problemFinding, untriedFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { EgressPolicy } from '../../core/egress.js';
import type { Attempt, Handler } from '../attempt/handler.js';
import { fromKubeError } from '../../core/kube-errors.js';
import { preflightWorkspace } from './preflight-workspace.js';
import { createPredictedEffects, dryRunActionWrites, warnIfNoFieldValidation } from './preflight-writes.js';
import type { PredictedEffects } from './preflight-writes.js';
import { createTargetConnector } from '../attempt/target.js';
import { NO_PRIOR_STORE } from '../objects/prior-store.js';
import { workflowLabel } from '../../../api/plan/progress.js';
import { hasNoItems } from '../../../api/plan/snapshot/references.js';
import { isTolerated, tolerate, toleratedCheckMs, warnOfToleratedOutputs } from './tolerated.js';

export type { PreflightFinding } from '../../core/finding.js';
export { listOwnEndpoints } from '../../core/own-endpoints.js';
export { parseEndpoint } from '../../core/endpoints.js';
export { createPolicyCache } from '../attempt/policies.js';

export interface PreflightOptions {
  snapshot: Snapshot;
  /** The namespace of the executions. */
  namespace: string;
  /** Kubernetes client with the identity that the actions will use. */
  kube: KubeClient;
  /** That identity, for messages. */
  identity: string;
  /** The policy for plans in that namespace. */
  policy: Policy;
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
  /** Once it is aborted, every remaining action has the problem `Timeout`. */
  signal: AbortSignal;
}

/** The preflight results for one action. */
export interface ActionPreflight {
  /** The action's position, such as `0/1/2`. */
  at: string;
  stage: string;
  workflow: string;
  action: string;
  type: ActionType;
  findings: PreflightFinding[];
  /** The writes that the action would perform, without marks. */
  writes: { operation: string; object: KubeObject }[];
}

/** Timeout for checking one action. */
const ACTION_MS = 30_000;

const checkMsOf = (action: Action, snapshot: Snapshot): number =>
  isTolerated(action, snapshot) ? toleratedCheckMs(action) : ACTION_MS;

/** Checks all actions of a plan in the order they are defined. */
export async function preflight(options: PreflightOptions): Promise<ActionPreflight[]> {
  const { snapshot } = options;
  const results: ActionPreflight[] = [];
  const predicted = createPredictedEffects();
  const targets = createTargetConnector(options.egress);
  const run = buildPreflightRun(options);
  for (const [stage, { name, workflows, when }] of snapshot.plan.spec.stages.entries()) {
    const skipsStage = when !== undefined && isStageConditionFalse(when, snapshot);
    for (const [workflow, reference] of workflows.entries()) {
      if (hasNoItems(reference)) continue;
      const item = reference.copy?.item;
      const ref = workflowAt(snapshot, { stage, workflow });
      const found = ref && snapshot.workflows[`${ref.namespace}/${ref.name}`];
      for (const action of found?.spec.actions.keys() ?? []) {
        const at = { stage, workflow, action };
        const body = resolveBody(snapshot, at);
        const result: ActionPreflight = {
          at: positionOf(at),
          stage: name,
          workflow: workflowLabel({ ...reference, item: item === undefined ? undefined : String(item) }),
          action: body.action.name,
          type: body.action.type as ActionType,
          findings: warnOfLiterals(body),
          writes: [],
        };
        results.push(result);
        const untried = explainUntried(body, { at: result.at, skipsStage, leftOut: found?.skipped }, options);
        if (untried === undefined) {
          result.findings.push(...warnOfToleratedOutputs(body, found?.spec.actions ?? [], snapshot));
          await withBoundedSignal(options.signal, checkMsOf(body.action, snapshot), (signal) =>
            tryAction(buildPreflightAttempt(run, at, body, { ...options, signal }), result, predicted, {
              ...options,
              targets,
            }),
          );
        } else result.findings.push(untried);
        if (isTolerated(body.action, snapshot)) result.findings = result.findings.map(tolerate);
        // Many actions need no I/O, and a worker must keep sending heartbeats meanwhile.
        await setImmediate();
      }
    }
  }
  return results;
}

const buildPreflightRun = ({ snapshot, namespace }: PreflightOptions): RunIdentity => ({
  cluster: 'preflight',
  namespace,
  name: `${snapshot.plan.name}-preflight`.slice(-63),
  uid: randomUUID(),
  plan: snapshot.plan,
  operation: 'Execute',
  ...(snapshot.mode !== undefined && { mode: snapshot.mode }),
  runMode: snapshot.runMode,
  snapshot: { name: '', namespace: '', digest: '', parts: 0 },
});

/** A condition that depends on the phases of other stages does not skip the stage. */
export function isStageConditionFalse(when: string, snapshot: Snapshot): boolean {
  const merged = mergeStageParameters(snapshot);
  const result = evaluateWhen(when, {
    params: merged.values,
    untyped: listUntypedParameters([collectWhenReferences(when, '')], merged),
    outputs: {},
    phases: {},
    ...(snapshot.mode !== undefined && { mode: snapshot.mode }),
    runMode: snapshot.runMode,
    operation: 'Execute',
  });
  return 'value' in result && !result.value;
}

/** Returns the finding for an action that is not tried at all. */
function explainUntried(
  { action }: ActionBody,
  { at, skipsStage, leftOut = [] }: { at: string; skipsStage: boolean; leftOut?: readonly string[] },
  { snapshot, skipsSites, leaveOut, signal }: PreflightOptions,
): PreflightFinding | undefined {
  if (skipsStage) return untriedFinding('the condition (when) of its stage is false with these parameters');
  if (leaveOut?.has(at) === true) return untriedFinding('it depends on what is assumed to be down');
  // A check without a mode covers the hooks of all modes.
  const skip = snapshot.mode === undefined ? undefined : findModeSkip(action, snapshot, leftOut);
  if (skip !== undefined) return untriedFinding(skip.message);
  if (skipsSites === true && action.site !== undefined)
    return untriedFinding(`only the workers of site "${action.site.name}" can reach its target`);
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
            message: describeLiteralPlaceholder(name, found),
          },
        ];
  });
}

function buildPreflightAttempt(
  run: RunIdentity,
  at: ActionTask['at'],
  { action, params, untyped, manager = '' }: ActionBody,
  { kube, identity, policy, signal, snapshot }: PreflightOptions,
): Attempt {
  return {
    task: {
      run,
      at,
      direction: 'forward',
      round: 0,
      name: action.name,
      type: action.type as ActionType,
      timeoutMs: checkMsOf(action, snapshot),
      retry: { limit: 0, intervalMs: 0, backoffMultiplier: 1, maxIntervalMs: 0 },
      outputs: {},
      phases: {},
    },
    action,
    scope: {
      params,
      ...(untyped !== undefined && { untyped }),
      planName: run.plan.name,
      executionName: run.name,
      operation: run.operation,
      ...(run.mode !== undefined && { mode: run.mode }),
      outputs: {},
    },
    manager: fieldManager({ planName: run.plan.name, actionName: action.name, digest: manager }),
    key: idempotencyKey({ uid: run.uid, at, direction: 'forward', round: 0 }),
    round: 0,
    signal,
    deadline: Date.now() + ACTION_MS,
    kube,
    identity,
    policy,
    management: kube,
    priors: NO_PRIOR_STORE,
    isRepeated: false,
    log: pino({ level: 'silent' }),
    beforeEffect() {
      throw new Error('a preflight must not have side effects');
    },
    reportProgress: () => undefined,
    remember: () => undefined,
    remembered: undefined,
  };
}

async function tryAction(
  attempt: Attempt,
  result: ActionPreflight,
  predicted: PredictedEffects,
  reach: Pick<PreflightOptions, 'egress' | 'listsUnknown'> & {
    targets: ReturnType<typeof createTargetConnector>;
  },
): Promise<void> {
  const { findings } = result;
  try {
    if (isSkipped(attempt)) {
      findings.push(untriedFinding('its condition (when) is false with these parameters'));
      return;
    }
    const { action, kube, signal } = attempt;
    let acting = attempt;
    if (action.target !== undefined) {
      const reader = { kube, namespace: attempt.task.run.plan.namespace, signal };
      const target = await reach.targets.open(action.target, attempt.scope, reader);
      if ('kind' in target) {
        findings.push(problemFinding(target));
        return;
      }
      const { hostname, port } = target.server;
      const refused = attempt.policy.refuseCluster(hostname, Number(port) || 443);
      if (refused !== undefined) {
        findings.push({ level: 'problem', reason: 'PolicyRefused', message: refused });
        return;
      }
      acting = { ...attempt, kube: target.kube, identity: target.identity };
    }
    await tryHandler(acting, result, predicted, reach);
  } catch (error) {
    findings.push(errorToFinding(error, attempt));
  }
}

/** Runs the kind of preflight that the action type declares. */
async function tryHandler(
  attempt: Attempt,
  result: ActionPreflight,
  predicted: PredictedEffects,
  { egress, listsUnknown = false }: Pick<PreflightOptions, 'egress' | 'listsUnknown'>,
): Promise<void> {
  const { findings, type } = result;
  const mode = findDescriptor(type)?.preflight ?? 'nothing';
  if (type === 'Terraform') {
    findings.push(await preflightWorkspace(attempt));
    return;
  }
  if (mode === 'nothing' || isStepType(type)) {
    findings.push(untriedFinding(`${type} changes nothing in a cluster`));
    return;
  }
  const handler: Handler = HANDLERS[type]({ egress });
  if (mode === 'inspect' && handler.inspect !== undefined) {
    findings.push(await handler.inspect(attempt, { listsUnknown }));
    return;
  }
  if (handler.writes === undefined) throw new Error(`action type ${type} has no preflight implementation`);
  // Objects on a target cluster are unrelated to those with the same names here.
  const known = attempt.action.target === undefined ? predicted : createPredictedEffects();
  const writes = await handler.writes({ ...attempt, defined: known.defined.map(({ object }) => object) });
  if (!writes.ok) {
    // The objects may be written by an earlier action, which has not run.
    const mayAppear = writes.reason === 'NothingSelected' && known.written.length > 0;
    findings.push({ ...problemFinding(writes), ...(mayAppear && { level: 'warning' }) });
    return;
  }
  result.writes.push(...writes.tasks.map(({ operation, object }) => ({ operation, object })));
  if (writes.warning !== undefined) {
    findings.push({ level: 'warning', reason: 'Warning', message: writes.warning });
  }
  await dryRunActionWrites(writes.tasks, attempt, findings, known);
  const unchecked = await warnIfNoFieldValidation(writes.tasks, attempt, predicted.servers);
  if (unchecked !== undefined) findings.push(unchecked);
}

/** A condition that depends on values known only at run time does not skip the action. */
function isSkipped({ action, scope, task }: Attempt): boolean {
  if (action.when === undefined) return false;
  const result = evaluateWhen(action.when, {
    params: scope.params,
    untyped: scope.untyped,
    outputs: {},
    phases: {},
    ...(scope.mode !== undefined && { mode: scope.mode }),
    runMode: task.run.runMode,
    operation: scope.operation,
  });
  return 'value' in result && !result.value;
}

function errorToFinding(error: unknown, attempt: Attempt): PreflightFinding {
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
  if (error instanceof KubeError) {
    const { reason, message } = fromKubeError(error, { identity: attempt.identity, effect: 'None' });
    return { level: 'problem', reason, message };
  }
  if (attempt.signal.aborted) {
    return {
      level: 'problem',
      reason: 'Timeout',
      message: `no response within ${attempt.task.timeoutMs / 1000} s`,
    };
  }
  throw error;
}
