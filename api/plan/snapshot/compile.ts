/**
 * Compiles a snapshot into the input of workflow code: merges parameters, applies all defaults and checks that every
 * placeholder has a value. Anything that fails here fails before any action runs (S2.10).
 */
import {
  blockOf,
  changesNothing,
  needsCapture,
  needsRollbackForPatch,
  operationOf,
  resolvePerClusterOptions,
  resolveRetryPolicy,
  rollbackOf,
  timeoutOf,
  isInterruptible,
} from '../actions/action-defaults.js';
import { descriptorOf, isActionType } from '../actions/table.js';
import { parseDuration } from '../../core/duration.js';
import { hookOf, modeText, hookRunsInMode } from '../order/hooks.js';
import type { MergedParameters } from '../template/parameters.js';
import { MAX_INLINE_BYTES, limitBodies } from './inline-bodies.js';
import { MAX_ACTIONS } from './parts.js';
import { dedupeProblems, errorsOf } from '../../core/problem.js';
import type { Problem } from '../../core/problem.js';
import {
  checkOutputs,
  collectActionReferences,
  listUntypedParameters,
  computeActionReads,
  rollbackTypeOf,
  pickUsedParameters,
  collectWhenReferences,
} from '../template/references.js';
import type { FieldReferences } from '../template/references.js';
import { RenderError, renderString } from '../template/render.js';
import type { ActionBody, ActionInput, StageInput, WorkflowInput } from './run.js';
import {
  buildActionBody,
  keptBodyAt,
  parametersAt,
  mergeStageParameters,
  valuePlanOf,
  workflowAt,
} from './snapshot.js';
import type { Snapshot } from './snapshot-types.js';
import type { Action, ActionType, Scalar, Stage } from '../types.js';
import { checkForEach } from './copies.js';
import { hasNoItems, referencePathAt, workflowKey } from './references.js';
import { DRILL_SKIPS, drillModeOf, drillSpecOf } from '../drill/fenced.js';
import { compileUndoSettings } from '../undo/undo-settings.js';
import { findStageOutput, outlineSnapshot } from './passed-sources.js';

/** Maximum number of stages in a run (S6.9). */
export const MAX_STAGES = 200;

/** A compiled plan, or the problems that prevent it from running. */
export type CompileResult =
  | {
      ok: true;
      stages: StageInput[];
      failurePolicy: 'Stop' | 'Continue';
      onFailure: 'Stop' | 'Pause' | 'Rollback';
      maxConcurrentStages: number;
      warnings: Problem[];
    }
  | { ok: false; problems: Problem[] };

export interface CompileRequest {
  /** A snapshot of a validated plan and its validated workflows. */
  snapshot: Snapshot;
  /** Maximum total size of the action bodies inlined in the run's input (default {@link MAX_INLINE_BYTES}). */
  maxInlineBytes?: number;
}

/**
 * Compiles a snapshot. Errors carry the reasons `WorkflowNotFound`, `MissingParameter`, `InvalidParameter`,
 * `UndefinedParameter`, `UndefinedOutput`, `InvalidPlaceholder`, `UnsupportedField`, `InvalidAction` and `PlanTooLarge`.
 */
export function compileRun(request: CompileRequest): CompileResult {
  const { snapshot, maxInlineBytes = MAX_INLINE_BYTES } = request;
  const { spec } = snapshot.plan;
  const problems: Problem[] = [];
  const stages = spec.stages.map((stage, index) => compileStage(snapshot, stage, index, problems));
  const actions = stages.flatMap((stage) => stage.workflows).flatMap((workflow) => workflow.actions);
  problems.push(...checkSize(stages.length, actions.length), ...valuePlanOf(snapshot).problems);
  const found = dedupeProblems(problems);
  if (errorsOf(found).length > 0) return { ok: false, problems: found };
  return {
    ok: true,
    stages: limitBodies(stages, maxInlineBytes),
    failurePolicy: spec.failurePolicy ?? 'Stop',
    onFailure: spec.onFailure ?? 'Stop',
    maxConcurrentStages: spec.maxConcurrentStages ?? 1,
    warnings: found,
  };
}

/** The stages of a valid plan, also if parameters are missing that only an execution sets. They are not fit to run. */
export const outlineStages = (snapshot: Snapshot): StageInput[] =>
  snapshot.plan.spec.stages.map((stage, index) => compileStage(snapshot, stage, index, []));

function compileStage(snapshot: Snapshot, stage: Stage, index: number, problems: Problem[]): StageInput {
  const { spec } = snapshot.plan;
  return {
    index,
    name: stage.name,
    parallel: stage.parallel ?? false,
    ...(stage.maxConcurrency !== undefined && { maxConcurrency: stage.maxConcurrency }),
    ...(stage.finally === true
      ? { finally: true, ...(drillSpecOf(snapshot) === undefined && { staysInEffect: true }) }
      : { dependsOn: stage.dependsOn ?? [] }),
    ...(stage.when !== undefined &&
      compileWhen(snapshot, stage.when, `spec.stages[${index}].when`, problems)),
    failurePolicy: stage.failurePolicy ?? spec.failurePolicy ?? 'Stop',
    workflows: stage.workflows.flatMap((_, workflow) => compileUse(snapshot, index, workflow, problems)),
  };
}

function compileWhen(
  snapshot: Snapshot,
  when: string,
  path: string,
  problems: Problem[],
): Pick<StageInput, 'when' | 'whenParams' | 'whenUntyped' | 'whenReads'> {
  const mention = collectWhenReferences(when, path);
  const { phases, dynamic } = mention;
  const merged = mergeStageParameters(snapshot);
  problems.push(...merged.problems, ...checkParamsDefined(mention, merged, new Set()));
  const whenUntyped = listUntypedParameters([mention], merged);
  return {
    when,
    whenParams: pickUsedParameters([mention], merged.values),
    ...(whenUntyped.length > 0 && { whenUntyped }),
    whenReads: {
      ...(phases.size > 0 && { phases: [...phases] }),
      ...(dynamic.has('phases') && { every: [] }),
    },
  };
}

function compileUse(
  snapshot: Snapshot,
  stage: number,
  workflow: number,
  problems: Problem[],
): WorkflowInput[] {
  const path = referencePathAt(snapshot, { stage, workflow });
  const reference = snapshot.plan.spec.stages[stage]?.workflows[workflow];
  const ref = workflowAt(snapshot, { stage, workflow });
  const found = ref && snapshot.workflows[workflowKey(ref)];
  if (ref === undefined || found === undefined) {
    problems.push({
      severity: 'error',
      path: `${path}.workflowRef`,
      reason: 'WorkflowNotFound',
      message: `DRWorkflow "${ref === undefined ? '' : workflowKey(ref)}" does not exist; create it or correct the reference`,
    });
    return [];
  }
  const merged = parametersAt(snapshot, { stage, workflow });
  const { actions, parameters = [] } = found.spec;
  const where = `${path}.workflowRef(${workflowKey(ref)}).spec.actions`;
  const mentions = actions.map((action, index) => collectActionReferences(action, `${where}[${index}]`));
  const declared = new Set(parameters.map((parameter) => parameter.name));
  const isEmpty = reference !== undefined && hasNoItems(reference);
  const skips = actions.map((action) => {
    if (reference?.removals?.includes(action.name) === true && !isEmpty) return REMOVAL;
    return isEmpty ? NO_ITEMS : findModeSkip(action, snapshot, found.skipped ?? []);
  });
  // Actions that can never run do not need their parameters or outputs to exist.
  const isLeftOut = (index: number): boolean =>
    isEmpty || skips[index] === REMOVAL || skips[index]?.reason === 'NoDelete';
  const item = reference?.copy?.item;
  const needed = mentions.map((places, index) => (isLeftOut(index) ? [] : places));
  problems.push(
    ...checkForEach(snapshot, { stage, workflow }),
    ...(isEmpty ? [] : merged.problems),
    ...checkOutputs(actions, needed),
  );
  for (const mention of needed.flat()) {
    problems.push(...mention.problems, ...checkParamsDefined(mention, merged, declared));
  }
  return [
    {
      ref,
      ...(item !== undefined && { item: String(item) }),
      failurePolicy: found.spec.failurePolicy ?? 'FailFast',
      actions: actions.flatMap((action, index): ActionInput[] => {
        if (!isActionType(action.type)) {
          problems.push(unknownTypeProblem(action, `${where}[${index}].type`));
          return [];
        }
        const own = mentions[index] ?? [];
        if (!isLeftOut(index)) {
          const at = `${where}[${index}]`;
          problems.push(
            ...checkOperation(action, action.type, snapshot, merged.values, at),
            ...checkBlockWithParams(action, action.type, merged.values, at),
          );
        }
        const reads = computeActionReads(own, action);
        const body = buildActionBody(snapshot, { stage, workflow }, action, merged, own);
        const compiled = compileAction(action, action.type, reads, body);
        const skip = skips[index];
        const storesBody = keptBodyAt(snapshot, { stage, workflow }, action)?.stored;
        const inRunMode = compileRunMode(action, compiled, snapshot, skip);
        const sources = compilePassedSources(snapshot, body, `${path}.params`, problems);
        const undo = compileUndoSettings(action, body, snapshot);
        const follows = found.listOrder?.[index] ?? [];
        if (follows.length > 0) compiled.follows = follows;
        return [{ ...compiled, ...inRunMode, ...undo, ...sources, ...(storesBody && { storesBody }) }];
      }),
    },
  ];
}

/**
 * Compiles how a fenced drill or an emergency changes an action.
 *
 * @param skip why the action is skipped in every run mode, if it is
 */
function compileRunMode(
  action: Action,
  compiled: ActionInput,
  snapshot: Snapshot,
  skip: ActionInput['skip'],
): Pick<ActionInput, 'skip' | 'notInDrill' | 'emergency'> {
  const drill = drillSpecOf(snapshot);
  const drillSkip = drill && DRILL_SKIPS[drillModeOf(action, drill)];
  if (skip !== undefined) return { skip, ...(drillSkip !== undefined && { notInDrill: true }) };
  if (drillSkip !== undefined) return { skip: drillSkip, notInDrill: true };
  if (snapshot.runMode !== 'Emergency' || action.emergency === undefined) return {};
  const { timeout = action.timeout, retryLimit = compiled.retry.limit, tolerateFailure } = action.emergency;
  const hurried = { ...action, timeout };
  const { step } = compileStep(hurried, compiled.type, compiled.body?.params ?? {});
  return {
    emergency: {
      timeoutMs: timeoutOf(hurried),
      retry: { ...compiled.retry, limit: retryLimit },
      ...(step !== undefined && { step }),
      ...(tolerateFailure === true && { tolerateFailure }),
    },
  };
}

function compilePassedSources(
  snapshot: Snapshot,
  { passed }: ActionBody,
  path: string,
  problems: Problem[],
): Pick<ActionInput, 'passedFrom'> {
  if (passed === undefined) return {};
  const passedFrom = Object.entries(passed).map(([param, { from }]) => {
    const source = findStageOutput(outlineSnapshot(snapshot), from);
    // A workflow may have changed since the plan was validated. Mode Delete replaces actions.
    if (source.kind === 'invalid' && snapshot.mode !== 'Delete') {
      const message = `stageOutput.${source.field} of parameter "${param}" ${source.message}`;
      problems.push({ severity: 'error', path, reason: 'UndefinedOutput', message });
    }
    return { param, name: from.name, at: source.kind === 'found' ? source.at : undefined };
  });
  return { passedFrom };
}

const NO_ITEMS = { reason: 'NoItems', message: 'the list of forEach is empty' };
const REMOVAL = {
  reason: 'OtherMode',
  message: 'this action is meant for mode Delete or Rollback, but the execution sets no mode',
};

/** Returns the reason why an action is skipped in the run's mode, or undefined if it runs. */
export function findModeSkip(
  action: Action,
  { mode }: Snapshot,
  leftOut: readonly string[],
): ActionInput['skip'] {
  const hook = hookOf(action);
  if (hook !== undefined && !hookRunsInMode(hook, mode)) {
    const now = mode === undefined ? 'the execution sets no mode' : `the mode is ${mode}`;
    return { reason: 'OtherMode', message: `this is a ${action.hookType} hook, but ${now}` };
  }
  if (!leftOut.includes(action.name)) return undefined;
  return {
    reason: 'NoDelete',
    message: `mode Delete cannot derive a deletion for an action of type ${action.type}; add an action to the workflow with when: mode == "delete"`,
  };
}

function checkParamsDefined(
  mention: FieldReferences,
  { values, pending }: MergedParameters,
  declared: ReadonlySet<string>,
): Problem[] {
  return [...mention.requiredParams]
    .filter((name) => values[name] === undefined && !pending.has(name))
    .map((name) => ({
      severity: 'error',
      path: mention.path,
      reason: 'UndefinedParameter',
      message: declared.has(name)
        ? `uses parameter "${name}", which has no value; set it in the plan, the stage or spec.params of the execution, or give it a default`
        : `uses parameter "${name}", which is neither declared nor set by the plan or the execution; check the spelling, or declare it`,
    }));
}

function unknownTypeProblem(action: Action, path: string): Problem {
  return {
    severity: 'error',
    path,
    reason: 'InvalidAction',
    message: `action "${action.name}" has type "${action.type}", which cannot be executed`,
  };
}

/**
 * Validates a templated operation once its parameters are known: the type must support it, and Patch may need a rollback.
 */
function checkOperation(
  action: Action,
  type: ActionType,
  snapshot: Snapshot,
  values: Record<string, Scalar>,
  path: string,
): Problem[] {
  const written = operationOf(action);
  const { field, operations: allowed } = descriptorOf(type);
  if (written === undefined || allowed === undefined || allowed.includes(written)) return [];
  const operation = renderOperation(written, snapshot, values);
  if (operation === undefined) return [];
  const where = `${path}.${field}.operation`;
  if (!allowed.includes(operation)) {
    const message = `becomes "${operation}" with these parameters; must be one of ${allowed.join(', ')}`;
    return [{ severity: 'error', path: where, reason: 'InvalidField', message }];
  }
  if (operation !== 'Patch' || action.rollback !== undefined || !needsRollbackForPatch(action)) return [];
  const message = 'becomes Patch with these parameters, which needs a rollback in the action';
  return [{ severity: 'error', path: where, reason: 'MissingRollback', message }];
}

/** Runs the type's own validation of the block with the run's parameter values. */
function checkBlockWithParams(
  action: Action,
  type: ActionType,
  values: Record<string, Scalar>,
  path: string,
): Problem[] {
  const descriptor = descriptorOf(type);
  const block = blockOf(action);
  if (block === undefined) return [];
  return descriptor.checkFilledIn?.(block, values, `${path}.${descriptor.field}`) ?? [];
}

/** Returns undefined if the operation depends on outputs, or on a missing parameter (which is reported elsewhere). */
function renderOperation(
  operation: string,
  snapshot: Snapshot,
  params: Record<string, Scalar>,
): string | undefined {
  const { plan, mode } = snapshot;
  const scope = {
    params,
    planName: plan.name,
    executionName: '',
    operation: snapshot.operation,
    outputs: {},
  };
  try {
    return renderString(operation, { ...scope, ...(mode !== undefined && { mode: modeText(mode) }) });
  } catch (error) {
    if (error instanceof RenderError) return undefined;
    throw error;
  }
}

function compileAction(
  action: Action,
  type: ActionType,
  used: Pick<ActionInput, 'reads' | 'undoReads'>,
  body: ActionBody,
): ActionInput {
  const totalTimeoutMs = parseDuration(action.totalTimeout ?? '');
  const hook = hookOf(action);
  return {
    name: action.name,
    type,
    ...(hook !== undefined && { hook: hook.position, hookType: action.hookType ?? '' }),
    dependsOn: action.dependsOn ?? [],
    timeoutMs: timeoutOf(action),
    ...(totalTimeoutMs !== undefined && { totalTimeoutMs }),
    retry: resolveRetryPolicy(action, type),
    capture: needsCapture(action),
    interruptible: isInterruptible(action),
    ...compileSite(action),
    ...used,
    body,
    ...compileStep(action, type, body.params),
    ...compileCleanup(action, type),
    ...compileRollback(action, body.params),
    ...(changesNothing(action) && { harmless: true }),
  };
}

function compileSite({ site }: Action): Pick<ActionInput, 'site'> {
  if (site === undefined) return {};
  const fallbackMs = parseDuration(site.fallbackAfter ?? '');
  return { site: { name: site.name, ...(fallbackMs !== undefined && { fallbackMs }) } };
}

function compileRollback(action: Action, params: Record<string, Scalar>): Pick<ActionInput, 'rollback'> {
  const type = rollbackTypeOf(action);
  const rollback = rollbackOf(action);
  if (type === undefined || rollback === undefined) return {};
  const totalTimeoutMs = parseDuration(rollback.totalTimeout ?? '');
  return {
    rollback: {
      type,
      timeoutMs: timeoutOf(rollback),
      ...(totalTimeoutMs !== undefined && { totalTimeoutMs }),
      retry: resolveRetryPolicy(rollback, type),
      ...compileSite(rollback),
      ...compileStep(rollback, type, params),
    },
  };
}

function compileCleanup({ hookCleanup = {} }: Action, type: ActionType): Pick<ActionInput, 'cleanup'> {
  const { beforeCreate, onSuccess, onFailure } = hookCleanup;
  const cleanup: ActionInput['cleanup'] = {
    ...(beforeCreate === true && { beforeCreate }),
    ...(onSuccess === true && { onSuccess }),
    ...(onFailure === true && { onFailure }),
  };
  return descriptorOf(type).creates === true && Object.keys(cleanup).length > 0 ? { cleanup } : {};
}

/** Compiles the ways in which an action or custom rollback differs from a single required activity. */
function compileStep(
  action: Action,
  type: ActionType,
  params: Record<string, Scalar>,
): Pick<ActionInput, 'step' | 'perCluster' | 'optional' | 'poll'> {
  const descriptor = descriptorOf(type);
  const block = blockOf(action);
  const step = block === undefined ? undefined : descriptor.step?.(block, action, params);
  const perCluster = resolvePerClusterOptions(action);
  return {
    ...(step !== undefined && { step }),
    ...(perCluster !== undefined && { perCluster }),
    ...(block !== undefined && descriptor.isOptional?.(block) === true && { optional: true }),
    ...(block !== undefined &&
      descriptor.polls?.(block) === true && { poll: changesNothing(action) ? 'reads' : 'writes' }),
  };
}

function checkSize(stages: number, actions: number): Problem[] {
  const problems: Problem[] = [];
  const tooMany = (count: number, what: string, allowed: number): void => {
    if (count <= allowed) return;
    problems.push({
      severity: 'error',
      path: 'spec.stages',
      reason: 'PlanTooLarge',
      message: `the plan has ${count} ${what}, but the limit for a run is ${allowed}: split the plan`,
    });
  };
  tooMany(stages, 'stages', MAX_STAGES);
  tooMany(actions, 'actions', MAX_ACTIONS);
  return problems;
}
