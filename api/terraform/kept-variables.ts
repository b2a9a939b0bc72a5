/**
 * The variables that a workspace keeps after a recovery has applied them (T14.5). drover-server stores them beside the
 * state and updates them before a run releases the slot, so the next run always starts from what was applied last. Pure.
 */
import { canonicalJson } from '../core/json.js';
import type { DestroyConsent } from './plans/destroy-guard.js';
import type { VariableSpec } from './schema/common.js';
import type { KeptVariableUse } from './schema/kept-variables.js';

/** The part that a run plays in a DR plan. */
export type Recovery = {
  plan: string;
  execution: { name: string; uid: string };
  /** Absent if the action itself asks for a destroy, and in the runs of release 0.4.0 or earlier (T14.10). */
  destroys?: DestroyConsent | undefined;
} &
  /**
   * `reverses`: the plans that this one fails back, and the IDs of the variables that it sets itself.
   * `nestedWith`: the other plans of its outermost execution.
   */
  (
    | {
        role: 'apply';
        keepsVariables: boolean;
        reverses?: { plans: string[]; except: string[] } | undefined;
        nestedWith?: string[] | undefined;
      }
    /** `variables` has the IDs of the undone action's variables. `isWhole`: the undo covers all targets of that action. */
    | { role: 'undo'; variables: string[]; isWhole: boolean }
  );

/** In a list of these, the last entry of a variable is in effect. An undo uncovers the one before it. */
export interface KeptVariable extends Pick<Recovery, 'plan' | 'execution'> {
  variable: VariableSpec;
  run: string;
  since: string;
  /** What the workspace set at that time. A user who changes it ends this entry. */
  workspaceValue: string;
  /** A run whose other value a part of the resources has, because one of the two runs failed or had targets. */
  disputedBy?: string | undefined;
  /** The last run outside the plan that has applied this value to the whole configuration. */
  appliedBy?: string | undefined;
  /** A plan has ended it without a value of its own. It is not in effect, unless that plan's rollback applies it again. */
  endedBy?: string | undefined;
}

/** The response of `GET /state/v1/<workspace>/kept`. */
export interface KeptVariables {
  variables: KeptVariable[];
  /** The UID of the last apply, if an earlier release ran it and its variables are not recorded. */
  unrecorded?: string | undefined;
}

/** `TF_VAR_name` sets the same input as the variable `name`. */
export const variableIdOf = ({ key, variableType }: Pick<VariableSpec, 'key' | 'variableType'>): string =>
  variableType !== 'environment' ? key : key.startsWith('TF_VAR_') ? key.slice('TF_VAR_'.length) : `$${key}`;

const idOf = ({ variable }: KeptVariable): string => variableIdOf(variable);
export const keptEntryIdOf = (entry: KeptVariable): string => `${entry.run}/${idOf(entry)}`;

const findVariable = (variables: readonly VariableSpec[], id: string): VariableSpec | undefined =>
  variables.find((variable) => variableIdOf(variable) === id);

const valueOf = (variable: VariableSpec | undefined): string =>
  canonicalJson([variable?.value ?? null, variable?.valueFrom ?? null]);

/** A generated ConfigMap or Secret gets a new name with every release, which says nothing about this value. */
function declaredValueOf(variable: VariableSpec | undefined): string {
  const { secretKeyRef, configMapKeyRef } = variable?.valueFrom ?? {};
  return canonicalJson([variable?.value ?? null, secretKeyRef?.key ?? null, configMapKeyRef?.key ?? null]);
}

export const listInEffect = (kept: readonly KeptVariable[]): KeptVariable[] => [
  ...new Map(kept.map((entry) => [idOf(entry), entry])).values(),
];

export const listChangedInWorkspace = (
  kept: readonly KeptVariable[],
  workspace: readonly VariableSpec[] = [],
): KeptVariable[] =>
  kept.filter((entry) => entry.workspaceValue !== declaredValueOf(findVariable(workspace, idOf(entry))));

function isUndoneBy(entry: KeptVariable, recovery: Recovery | undefined): boolean {
  if (recovery?.role === 'undo')
    return recovery.plan === entry.plan && recovery.variables.includes(idOf(entry));
  const { plans = [], except = [] } = recovery?.reverses ?? {};
  return plans.includes(entry.plan) && !except.includes(idOf(entry));
}

/** The author of a pull request chooses the code that would receive them. */
const isUnsafeForPullRequest = ({ variableType, sensitive, valueFrom }: VariableSpec): boolean =>
  variableType === 'environment' || sensitive === true || valueFrom?.secretKeyRef !== undefined;

/** Returns the variables that a run gets in addition to its own, and what it does with each kept one. */
export function resolveKeptVariables(
  kept: readonly KeptVariable[],
  run: { variables: readonly VariableSpec[]; recovery: Recovery | undefined; isPullRequest: boolean },
): { inherited: VariableSpec[]; uses: KeptVariableUse[] } {
  const findUse = (entry: KeptVariable): KeptVariableUse['use'] | undefined => {
    if (isUndoneBy(entry, run.recovery)) return 'Undone';
    const own = findVariable(run.variables, idOf(entry));
    if (own !== undefined) return valueOf(own) === valueOf(entry.variable) ? undefined : 'Replaced';
    return run.isPullRequest && isUnsafeForPullRequest(entry.variable) ? 'Omitted' : 'Used';
  };
  const entries = [
    ...kept.filter((entry) => isUndoneBy(entry, run.recovery)),
    ...listInEffect(kept.filter((entry) => !isUndoneBy(entry, run.recovery))),
  ];
  return {
    inherited: entries.filter((entry) => findUse(entry) === 'Used').map(({ variable }) => variable),
    uses: entries.flatMap((entry) => {
      const use = findUse(entry);
      return use === undefined ? [] : { ...summarizeKeptVariable(entry), use, appliedBy: entry.appliedBy };
    }),
  };
}

/**
 * Lists the values of unrelated plans that an action's run has inherited. Before a workspace kept variables, a failback
 * could return to `spec.variables` by setting none, so these may be just what the action is meant to end.
 */
export function listInheritedFromOtherPlans(
  recovery: Recovery | undefined,
  uses: readonly KeptVariableUse[] = [],
): KeptVariableUse[] {
  if (recovery?.role !== 'apply') return [];
  const related = [recovery.plan, ...(recovery.nestedWith ?? [])];
  return uses.filter(({ use, plan }) => use === 'Used' && !related.includes(plan));
}

/** Returns the variables of a pinned run without the kept ones. */
export const listOwnVariables = ({
  run,
  kept = [],
}: {
  run: { variables?: VariableSpec[] | undefined };
  kept?: KeptVariableUse[] | undefined;
}): VariableSpec[] =>
  (run.variables ?? []).filter(
    (variable) => !kept.some((one) => one.use === 'Used' && variableIdOf(one) === variableIdOf(variable)),
  );

type WithVariables = Record<'workspace' | 'run', { variables?: VariableSpec[] | undefined }>;

/**
 * Lists the other values that some variables had before a run: in the last apply, in the workspace now, and before the
 * run's plan first set them, since an earlier attempt may have applied its values in part (T14.10).
 */
export function listEarlierValues(
  ids: readonly string[],
  of: {
    specs: WithVariables;
    lastApply: WithVariables | undefined;
    kept: readonly KeptVariable[];
    plan: string;
  },
): VariableSpec[][] {
  const select = ({ workspace, run }: WithVariables): VariableSpec[] => {
    const all = [...(workspace.variables ?? []), ...(run.variables ?? [])];
    return ids.flatMap((id) => all.findLast((variable) => variableIdOf(variable) === id) ?? []);
  };
  const withKept = (kept: readonly KeptVariable[]): WithVariables => ({
    workspace: of.specs.workspace,
    run: { variables: kept.map(({ variable }) => variable) },
  });
  const keyOf = (set: VariableSpec[]): string =>
    canonicalJson(set.map((one) => [variableIdOf(one), valueOf(one)]));
  const sets = [of.lastApply, withKept(of.kept), withKept(of.kept.filter(({ plan }) => plan !== of.plan))]
    .filter((one) => one !== undefined)
    .map(select);
  const distinct = new Map(sets.map((set) => [keyOf(set), set]));
  distinct.delete(keyOf(select(of.specs)));
  return [...distinct.values()];
}

/** Leaves out the value, which may be sensitive. */
export const summarizeKeptVariable = ({
  variable: { key, variableType },
  execution,
  plan,
  run,
  since,
  disputedBy,
}: KeptVariable): Omit<KeptVariableUse, 'use'> => ({
  key,
  variableType,
  execution: execution.name,
  plan,
  run,
  since,
  disputedBy,
});

/** A run that has started an apply, or found nothing to change. */
export interface AppliedRun {
  name: string;
  at: string;
  outcome: 'applied' | 'unchanged' | 'partial';
  isDestroy: boolean;
  hasTargets: boolean;
  /** Its own variables that the configuration declares. */
  variables: readonly VariableSpec[];
  workspaceVariables: readonly VariableSpec[];
  recovery: Recovery | undefined;
}

export const withoutEnded = (stored: readonly KeptVariable[]): KeptVariable[] =>
  stored.filter(({ endedBy }) => endedBy === undefined);

/** @param stored includes the entries that a plan has ended, as the result does */
export function keepAfterRun(stored: readonly KeptVariable[], run: AppliedRun): KeptVariable[] {
  const { recovery } = run;
  const before = withoutEnded(stored);
  const after = keepInEffectAfter(before, run);
  const isListed = (entry: KeptVariable, list: readonly KeptVariable[]): boolean =>
    list.some((one) => idOf(one) === idOf(entry));
  const ended = stored
    .filter(({ endedBy }) => endedBy !== undefined)
    .filter((entry) => !isListed(entry, after));
  if (recovery?.role === 'apply') {
    const gone = before.filter((entry) => !isListed(entry, after));
    return [...ended, ...gone.map((entry) => ({ ...entry, endedBy: recovery.plan })), ...after];
  }
  const isRestored = (entry: KeptVariable): boolean =>
    entry.endedBy === recovery?.plan && !run.isDestroy && setsValueOf(entry, run);
  return [...ended.map((entry) => (isRestored(entry) ? { ...entry, endedBy: undefined } : entry)), ...after];
}

const setsValueOf = (entry: KeptVariable, { variables }: AppliedRun): boolean => {
  const own = findVariable(variables, idOf(entry));
  return own !== undefined && valueOf(own) === valueOf(entry.variable);
};

function keepInEffectAfter(kept: readonly KeptVariable[], run: AppliedRun): KeptVariable[] {
  const { recovery } = run;
  // Nothing is left to protect, and the next run would rebuild it.
  if (run.isDestroy && !run.hasTargets && run.outcome !== 'partial') return [];
  if (recovery?.role !== 'apply' || !recovery.keepsVariables || run.isDestroy)
    return kept.flatMap((entry) => updateEntry(entry, run) ?? []);
  const { plan, execution } = recovery;
  const others = kept.flatMap((entry) => {
    if (findVariable(run.variables, idOf(entry)) === undefined) return updateEntry(entry, run) ?? [];
    // A plan's undo must not uncover the value of its own earlier attempt.
    return entry.plan === plan ? [] : entry;
  });
  const added = run.variables.map((variable): KeptVariable => {
    const earlier = kept.findLast((entry) => idOf(entry) === variableIdOf(variable));
    return {
      variable,
      plan,
      execution,
      run: run.name,
      since: run.at,
      workspaceValue: declaredValueOf(findVariable(run.workspaceVariables, variableIdOf(variable))),
      appliedBy: earlier?.appliedBy,
      disputedBy: earlier && findDispute(earlier, run),
    };
  });
  return [...others, ...added];
}

/** After a failed or targeted apply of a new value, the other resources still have the earlier one. */
function findDispute(earlier: KeptVariable, run: AppliedRun): string | undefined {
  if (run.outcome !== 'partial' && !run.hasTargets) return undefined;
  return setsValueOf(earlier, run) ? earlier.disputedBy : earlier.run;
}

/**
 * What makes a store that was restored from a backup agree with status again (T9.5).
 *
 * @param shown the entries in effect before the restore
 */
export function compareWithShown<Shown extends Pick<KeptVariableUse, 'key' | 'variableType' | 'run'>>(
  stored: readonly KeptVariable[],
  shown: readonly Shown[],
): { obsolete: KeptVariable[]; lost: Shown[] } {
  const isShown = (entry: KeptVariable): boolean => shown.some((one) => variableIdOf(one) === idOf(entry));
  const isStored = (one: Shown): boolean =>
    listInEffect(stored).some((entry) => entry.run === one.run && idOf(entry) === variableIdOf(one));
  return { obsolete: stored.filter((entry) => !isShown(entry)), lost: shown.filter((one) => !isStored(one)) };
}

/** @returns undefined if the run ends the entry */
function updateEntry(entry: KeptVariable, run: AppliedRun): KeptVariable | undefined {
  const { name, outcome, isDestroy, hasTargets, recovery } = run;
  const own = findVariable(run.variables, idOf(entry));
  const isSame = setsValueOf(entry, run);
  const isUndone = isUndoneBy(entry, recovery) && (isDestroy || !isSame);
  // Its targets may not depend on the variable at all.
  if (outcome === 'unchanged' && hasTargets && !(isUndone && isDestroy)) return entry;
  const isWhole = isUndone && recovery?.role === 'undo' ? recovery.isWhole : !hasTargets;
  const isComplete = isWhole && outcome !== 'partial';
  if (isUndone || (own !== undefined && !isSame))
    return isComplete ? undefined : { ...entry, disputedBy: name };
  const hasSpread = !hasTargets && outcome !== 'unchanged' && recovery?.plan !== entry.plan;
  return { ...entry, ...(isComplete && { disputedBy: undefined }), ...(hasSpread && { appliedBy: name }) };
}
