/** Lists what a run and its revert may need. It ignores conditions, because they can hold in another run. */
import { hasReadinessChecks } from '../../../../api/plan/readiness/names.js';
import { rollbackOf } from '../../../../api/plan/actions/action-defaults.js';
import { listTokenUses } from '../../../../api/plan/cloud/token-uses.js';
import { checkForEach } from '../../../../api/plan/snapshot/copies.js';
import { hasNoItems, workflowSpecOf } from '../../../../api/plan/snapshot/references.js';
import { mergeStageParameters, parametersAt } from '../../../../api/plan/snapshot/snapshot.js';
import type { Snapshot, SnapshotReference } from '../../../../api/plan/snapshot/snapshot-types.js';
import type { MergedParameters } from '../../../../api/plan/template/parameters.js';
import { RenderError, renderString } from '../../../../api/plan/template/render.js';
import { hasValueFrom } from '../../../../api/plan/template/value-from.js';
import type { LastSyncRef } from '../../../../api/plan/schema/objectives.js';
import type { Action, Parameter } from '../../../../api/plan/types.js';
import { mayScale } from '../../../../api/plan/undo/undo-settings.js';
import { isOperatorKind } from '../../actions/objects/losses/claims.js';
import { isStatefulSet } from '../../actions/objects/losses/stateful-set.js';
import { mayRunPods } from '../../actions/objects/undo/deleted-workloads.js';
import { SCALABLE_KINDS } from '../../actions/objects/undo/scaled-workloads.js';
import { listActionNeeds, listSecretNeeds } from './action-needs.js';
import { coreObjects, optionalNeed, renderNamespace } from './need.js';
import { STAND_IN } from '../../../../api/plan/forecast/planned-steps.js';
import type { Need, NeedContext } from './need.js';
import { listOfflineWrites } from './offline-writes.js';
import { listWriteNeeds } from './write-needs.js';
import type { Write } from './write-needs.js';
import type { Protects } from '../../../../api/plan/schema/coverage.js';
import { hasReplicas } from '../../../../api/plan/workloads.js';
import { listCoverageNeeds } from './coverage-needs.js';
import { listApplicationNeeds } from './workloads-needs.js';

type Requirement =
  /** `target` is the name of a kubeconfig Secret. */
  | { kind: 'need'; need: Need; target?: string | undefined }
  /** The bridge reads a value as the plan's ServiceAccount, or the worker requests a token for that account. */
  | { kind: 'lookup' | 'token' }
  | { kind: 'nested'; plan: string; params: Parameter[] }
  /** A permission that cannot be derived. With `isAdvice`, the plan as it is written needs nothing more. */
  | { kind: 'gap'; message: string; isAdvice?: true; parameter?: string };

/** `source` names the part of the plan, for messages. */
export type RunRequirement = Requirement & { source: string };

type StepContext = NeedContext & { isFenced: boolean; hasReadiness: boolean };

export function* listRunRequirements(snapshot: Snapshot): Generator<RunRequirement> {
  const { globalParams = [], objectives, notifications = [], readiness, stages } = snapshot.plan.spec;
  const context = buildContext(snapshot, mergeStageParameters(snapshot), globalParams);
  yield* listParameterLookups([...globalParams, ...snapshot.params], context);
  yield* attributeTo('objectives.lastSyncFrom', listLookup(objectives?.lastSyncFrom?.manifestRef, context));
  if (readiness?.protects !== undefined)
    yield* attributeTo('readiness.protects', listCoverage(readiness.protects, context));
  for (const { name, notify } of notifications)
    yield* attributeTo(`notification "${name}"`, listSecrets({ notify }, context));
  for (const [stage, { workflows }] of stages.entries())
    for (const [workflow, reference] of workflows.entries())
      if (!hasNoItems(reference)) yield* listWorkflow(snapshot, reference, { stage, workflow });
}

function* listWorkflow(
  snapshot: Snapshot,
  reference: SnapshotReference,
  at: { stage: number; workflow: number },
): Generator<RunRequirement> {
  const { workflowRef, params = [], forEach } = reference;
  const source = `workflow "${workflowRef.name}"`;
  const spec = workflowSpecOf(snapshot, reference);
  if (spec === undefined) {
    yield {
      source,
      kind: 'gap',
      message: 'it is not in the files, so nothing is granted for it; add its file',
    };
    return;
  }
  const merged = parametersAt(snapshot, at);
  const invalid = merged.problems.filter(
    ({ severity, path }) => severity === 'error' && path.startsWith('execution.spec.params['),
  );
  for (const { path, message } of [...invalid, ...checkForEach(snapshot, at)])
    if (!message.includes(STAND_IN)) yield { source, kind: 'gap', message: `${path}: ${message}` };
  const context = buildContext(snapshot, merged, [
    ...(spec.parameters ?? []),
    ...(snapshot.plan.spec.globalParams ?? []),
    ...params,
    ...(forEach === undefined ? [] : [{ name: forEach.param, required: true }]),
  ]);
  yield* listParameterLookups(params, context);
  for (const action of spec.actions) {
    const shown = `action "${workflowRef.name}/${action.name}"`;
    yield* listAction(shown, action, context);
    for (const name of findPinnedParameters(action, context))
      if (name !== forEach?.param)
        yield {
          source,
          kind: 'gap',
          isAdvice: true,
          parameter: name,
          message: `the rules depend on parameter "${name}"; generate them again before a run with another value`,
        };
  }
}

function* listAction(source: string, action: Action, context: StepContext): Generator<RunRequirement> {
  yield* attributeTo(source, listStep(action, context));
  const rollback = rollbackOf(action);
  if (rollback === undefined) return;
  // A rollback is never undone.
  for (const found of attributeTo(`rollback of ${source}`, listStep(rollback, context, { isRollback: true })))
    if (found.kind !== 'need' || found.need.isForUndo !== true) yield found;
}

/** Finds the parameters with which an execution could reach an object that the rules do not name. */
function findPinnedParameters(action: Action, context: StepContext): string[] {
  const { scope } = context;
  function describeNeeds(changed: Record<string, string>): string {
    const found = listAction('', action, {
      ...context,
      scope: { ...scope, params: { ...scope.params, ...changed } },
    });
    return JSON.stringify([...found].filter(({ kind }) => kind === 'need'));
  }
  const [text, needs] = [JSON.stringify(action), describeNeeds({})];
  return Object.keys(scope.params).filter(
    (name) => text.includes(name) && describeNeeds({ [name]: STAND_IN }) !== needs,
  );
}

function buildContext(
  snapshot: Snapshot,
  { values, pending }: MergedParameters,
  declared: readonly Parameter[],
): StepContext {
  const { plan, runMode } = snapshot;
  const awaited = declared
    .filter((entry) => entry.required === true || hasValueFrom(entry))
    .map(({ name }) => name);
  const unknown = [...pending, ...awaited.filter((name) => values[name] === undefined)];
  return {
    namespace: plan.namespace,
    isFenced: runMode === 'Drill' && plan.spec.drill !== undefined,
    hasReadiness: hasReadinessChecks(plan.spec),
    scope: {
      params: { ...values, ...Object.fromEntries(unknown.map((name) => [name, STAND_IN])) },
      planName: plan.name,
      executionName: STAND_IN,
      operation: STAND_IN,
      mode: STAND_IN,
      runPhase: STAND_IN,
      outputs: {},
      outputStandIn: STAND_IN,
    },
  };
}

function* attributeTo(source: string, requirements: Generator<Requirement>): Generator<RunRequirement> {
  try {
    for (const requirement of requirements) yield { ...requirement, source };
  } catch (error) {
    if (!(error instanceof RenderError)) throw error;
    yield {
      source,
      kind: 'gap',
      message: `its permissions are incomplete, because it cannot be rendered: ${error.message}`,
    };
  }
}

function* listParameterLookups(
  params: readonly Parameter[],
  context: NeedContext,
): Generator<RunRequirement> {
  for (const { name, valueFrom } of params)
    yield* attributeTo(`parameter "${name}"`, listLookup(valueFrom?.manifestRef, context));
}

function* listLookup(ref: LastSyncRef | undefined, context: NeedContext): Generator<Requirement> {
  if (ref === undefined) return;
  if (ref.target === undefined) yield { kind: 'lookup' };
  const target = yield* listTargetAccess(ref.target, context);
  const name = renderString(ref.name ?? '', context.scope).trim() || undefined;
  const on = {
    apiVersion: ref.apiVersion,
    kind: ref.kind,
    namespace: renderNamespace(ref.namespace, context),
    name,
  };
  yield { kind: 'need', need: { verbs: [name === undefined ? 'list' : 'get'], on }, target };
}

/** @returns the name of the target's Secret */
function* listTargetAccess(
  target: Action['target'],
  context: NeedContext,
): Generator<Requirement, string | undefined> {
  const action = { type: 'Wait', target };
  if (listTokenUses(action).length > 0) yield { kind: 'token' };
  yield* listSecrets(action, context);
  return target && renderString(target.kubeconfigSecretRef.name, context.scope);
}

function* listSecrets(action: Partial<Action>, context: NeedContext): Generator<Requirement> {
  for (const need of listSecretNeeds(action, context)) yield { kind: 'need', need };
}

function* listCoverage(protects: Protects, context: NeedContext): Generator<Requirement> {
  for (const side of ['from', 'to'] as const) {
    const target = yield* listTargetAccess(protects[side], context);
    for (const need of listCoverageNeeds(protects, side)) yield { kind: 'need', need, target };
  }
}

function* listStep(
  action: Action,
  context: StepContext,
  { isRollback = false } = {},
): Generator<Requirement> {
  const render = (text: string): string => renderString(text, context.scope);
  if (listTokenUses(action).length > 0) yield { kind: 'token' };
  yield* listSecrets(action, context);
  for (const need of listApplicationNeeds(action, context)) yield { kind: 'need', need };
  const target = action.target && render(action.target.kubeconfigSecretRef.name);
  const writes = listOfflineWrites(action, context);
  const needs = [
    ...listActionNeeds(action, context),
    ...writes.flatMap((write) => listWriteNeeds(write, action)),
  ];
  const awaited = writes.filter((write) => isAwaitedByUndo(write, action, isRollback));
  needs.push(...awaited.flatMap(listPodNeeds).map((need) => ({ ...need, isForUndo: !isRollback })));
  if (context.hasReadiness) needs.push(...writes.flatMap(listQuotaNeeds));
  if (context.isFenced) needs.push(...listDrillNeeds(action, writes, needs));
  for (const need of needs) yield { kind: 'need', need, target };
  for (const message of listGaps(action, writes, context)) yield { kind: 'gap', message };
  for (const { on, subresource } of writes.filter(
    (write) => write.subresource !== undefined && !(write.subresource === 'scale' && isStatefulSet(write.on)),
  ))
    yield {
      kind: 'gap',
      isAdvice: true,
      message: `patch is granted only on the ${subresource} of the ${on.kind}, so a revert restores its values, but not their field managers`,
    };
  if (action.plan === undefined) return;
  const params = (action.plan.params ?? []).map(({ name, value }) => ({
    name,
    value: typeof value === 'string' ? render(value) : value,
  }));
  yield { kind: 'nested', plan: render(action.plan.name), params };
}

/** An undo looks for the pods of a workload or a custom resource that it scales down or deletes. */
function isAwaitedByUndo(
  { on, operation, subresource, mayBeAbsent }: Write,
  action: Action,
  isRollback: boolean,
): boolean {
  const hasCount =
    subresource === undefined ? SCALABLE_KINDS.has(on.kind) || isOperatorKind(on) : subresource === 'scale';
  const creates = operation === 'Create' || (operation === 'Apply' && mayBeAbsent);
  const deletes = isRollback ? operation === 'Delete' : creates && action.rollback === undefined;
  return (hasCount && mayScale(action)) || (deletes && mayRunPods(on));
}

/** The pods of a custom resource are found through the workloads that its operator creates. */
function listPodNeeds({ on, subresource }: Write): Need[] {
  const { namespace } = on;
  const owners = isOperatorKind(on) && subresource === undefined ? [...SCALABLE_KINDS] : [];
  return [
    optionalNeed(['list'], coreObjects('Pod', namespace)),
    ...owners.map((kind) => optionalNeed(['get'], { apiVersion: 'apps/v1', kind, namespace })),
  ];
}

/** Readiness compares a scale-up with the quotas. */
const listQuotaNeeds = ({ on, operation }: Write): Need[] =>
  hasReplicas(on) && operation !== 'Delete'
    ? ['ResourceQuota', 'LimitRange'].map((kind) => optionalNeed(['list'], coreObjects(kind, on.namespace)))
    : [];

function* listDrillNeeds(
  { target, workloads }: Action,
  writes: readonly Write[],
  needs: readonly Need[],
): Generator<Need> {
  // A real run replaces what a drill created.
  for (const { operation, on, mayBeAbsent } of writes)
    if (mayBeAbsent && (operation === 'Create' || operation === 'Apply')) yield { verbs: ['delete'], on };
  // The clean-up deletes the claims that a StatefulSet has created.
  for (const { operation, on, hasClaims, setsReplicas } of writes)
    if (isStatefulSet(on) && operation !== 'Delete' && (hasClaims === true || setsReplicas === true))
      yield optionalNeed(['get', 'list', 'delete'], coreObjects('PersistentVolumeClaim', on.namespace));
  for (const { on } of workloads?.operation === 'Start' ? needs : [])
    if (on.kind === 'PersistentVolumeClaim') yield optionalNeed(['get', 'delete'], on);
  if (target === undefined) return;
  // The fence reads the labels of a namespace, and on a target the worker has no identity of its own.
  for (const { on } of needs)
    if (on.namespace !== undefined)
      yield { verbs: ['get'], on: coreObjects('Namespace', undefined, on.namespace) };
}

function* listGaps(
  { type, site, job }: Action,
  writes: readonly Write[],
  { isFenced }: StepContext,
): Generator<string> {
  if (site !== undefined)
    yield `the identity of the workers of site "${site.name}" is unknown; give it the bindings of drover-worker`;
  if (type === 'Terraform')
    yield 'the workspace runs as its own ServiceAccount, whose permissions are not derived';
  if (JSON.stringify(job ?? {}).includes('"serviceAccountName":'))
    yield "its pod has a ServiceAccount; grant that account what the pod's program needs";
  if (type === 'Subscription')
    yield "the member clusters are unknown; to verify their workloads, grant get on the Secret child-cluster-deployer and list on events in each cluster's namespace";
  for (const { on } of writes) {
    if (on.apiVersion.startsWith('rbac.authorization.k8s.io/'))
      yield `writing a ${on.kind} also needs the permissions that it grants, or the verb escalate or bind`;
    if (isFenced && on.kind === 'PersistentVolumeClaim')
      yield "replacing a drill's claim also needs list on pods, and get and delete on the pods that use it and on their owners";
  }
}
