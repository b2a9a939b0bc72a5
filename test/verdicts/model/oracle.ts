/** Compares Drover's claims with what the targets and the operator recorded. It shares no code with the product. */
import type { RunReport } from '../../../api/plan/report/document.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { nameStages, findTicketSource, lacksRollback } from './cases.js';
import type { Case, NamedStage, Step } from './cases.js';

export interface Fact {
  what:
    | 'arrived'
    | 'applied'
    | 'succeeded'
    | 'failed'
    | 'skipped'
    | 'continued'
    | 'repeated'
    | 'issued'
    | 'undone'
    | 'closed';
  /** A ticket or, for `closed`, the phase that the finally stage read, unless its token or its script was wrong. */
  value?: string;
  /** `zone-step-item`. */
  thing: string;
  /** The name or the UID of an execution. */
  by: string;
}

/** A run with its nested runs and its reverts. */
export interface Family {
  /** The names and UIDs of all members. */
  ids: string[];
  runMode: string;
  /** The Execute operations as they ended, the root first. */
  executions: DRPlanExecution[];
  /** The conditions of the root after all reverts. */
  finalConditions: { type: string; status: string; reason: string }[];
  report?: RunReport;
  /** The comments of the operator's decisions that took effect. */
  decisions: string[];
}

/** A revert that the operator asked for, as it ended. `from` is the index of the first fact after its creation. */
export interface Revert {
  execution: DRPlanExecution;
  from: number;
}

export interface Observed {
  facts: Fact[];
  families: Family[];
  /** The executions of a backup, with the status that they got when it was restored. */
  copies: DRPlanExecution[];
  reverts: Revert[];
  /** Who has each thing in effect: once all runs and drills have ended, and after all reverts. */
  beforeReverts: Record<string, string>;
  afterReverts: Record<string, string>;
}

type Placed = Step & { stage: NamedStage; item: string; id: string };
interface Context extends Observed {
  generated: Case;
  family: Family;
  steps: Placed[];
  /** The facts of this family, with the zone removed from each thing. */
  own: Fact[];
}

/** Each violation begins with the name of its rule. */
export function findViolations(generated: Case, observed: Observed): string[] {
  const steps = nameStages(generated).flatMap((stage) =>
    stage.items.flatMap((item) =>
      stage.steps.map((step) => ({ ...step, stage, item, id: `${step.name}-${item}` })),
    ),
  );
  return observed.families.flatMap((family) => {
    const own = observed.facts
      .filter(({ by }) => family.ids.includes(by))
      .map((fact) => ({ ...fact, thing: fact.thing.slice('live-'.length) }));
    const context = { ...observed, generated, family, steps, own };
    return Object.entries(RULES).flatMap(([rule, check]) =>
      check(context).map((text) => `${rule}: ${family.ids[0]} ${text}`),
    );
  });
}

const has = (facts: Fact[], what: Fact['what'], { id }: Placed) =>
  facts.some((fact) => fact.what === what && fact.thing === id);
const isNested = ({ stage }: Placed) => stage.name === 'n';
const wasRolledBack = ({ status }: DRPlanExecution) =>
  status.conditions.some(({ type }) => type === 'RolledBack');

/** Whether a step has succeeded, or was left out on purpose. A skip is meant only for a step that itself failed. */
function isSettled(step: Placed, facts: Fact[], context: Context): boolean {
  const { runMode } = context.family;
  if (step.when === 'never' || (step.when === 'planned' && runMode !== 'Planned')) return true;
  if (has(facts, 'succeeded', step) || has(facts, 'skipped', step)) return true;
  if (step.isTolerated && runMode === 'Emergency') return step.kind === 'dead' || has(facts, 'arrived', step);
  return (
    step.kind === 'nested' &&
    context.steps.filter(isNested).every((inner) => isSettled(inner, facts, context))
  );
}

function listPrerequisites(step: Placed, context: Context): Placed[] {
  const { stage, item, after } = step;
  const waitsForSuccess = stage.order === 'graph' || stage.failurePolicy === 'FailFast';
  const siblings = context.steps.filter(
    (one) => waitsForSuccess && one.item === item && after.includes(one.name),
  );
  const outer = isNested(step)
    ? listPrerequisites(
        context.steps.find(({ kind }) => kind === 'nested'),
        context,
      )
    : context.steps.filter(
        (one) => context.generated.failurePolicy === 'Stop' && !isNested(one) && one.stage.name < stage.name,
      );
  return [...siblings.flatMap((one) => [one, ...listPrerequisites(one, context)]), ...outer];
}

/** A drill in the live zone may skip any step, and so may one whose default is Skip. */
const runsEveryStep = ({ family, generated }: Context) =>
  family.runMode !== 'Drill' || (generated.drillZone === 'test' && generated.drillDefault === 'Run');

/** An undo can remove a write before the targets have seen it. */
const mayBeUnseen = (step: Placed, { family }: Context) =>
  step.kind === 'write' &&
  ((family.runMode === 'Drill' && isNested(step)) || family.executions.some(wasRolledBack));

const listActions = ({ stageStatuses = [] }: DRPlanExecutionStatus) =>
  stageStatuses.flatMap(({ workflowExecutions = [] }) =>
    workflowExecutions.flatMap(({ item = 'x', actionStatuses = [] }) =>
      actionStatuses.map((action) => ({ ...action, id: `${action.name}-${item}` })),
    ),
  );

const needsConsent = (step: Step) => lacksRollback(step) && step.undo !== 'marked';
const listRealRuns = ({ families }: Context) => families.filter(({ runMode }) => runMode !== 'Drill');
const listOwnReverts = ({ reverts, family }: Context) =>
  reverts
    .map(({ execution }) => execution)
    .filter(({ spec }) => family.ids.includes(spec.revertExecutionRef));
const isEntryOf = (entry: string, { name }: Step) =>
  entry.startsWith('NoRollback:') && entry.endsWith(`/${name}`);
const isAboutTarget = (entry: string) => entry.startsWith('TargetGivenUp:');

/** The index of the last such fact of a real run before `end`, or -1. */
function findLastFact(what: Fact['what'], { id }: Placed, context: Context, end?: number): number {
  const ids = listRealRuns(context).flatMap((run) => run.ids);
  return context.facts
    .slice(0, end)
    .findLastIndex((fact) => fact.what === what && fact.thing === `live-${id}` && ids.includes(fact.by));
}

/** The steps without an undo that have taken effect on top of this one, and that no revert has accepted until then. */
function listStepsOnTop(step: Placed, at: number, context: Context): Placed[] {
  const arrival = findLastFact('arrived', step, context, at);
  const accept = context.reverts
    .filter(({ from, execution }) => from <= at && execution.status.temporal !== undefined)
    .flatMap(({ execution }): string[] => execution.spec.accept ?? []);
  const isAccepted = (one: Placed) => accept.some((entry) => isEntryOf(entry, one));
  // A backup may not know a nested run, and then its Plan action stands for all its steps.
  const acceptsNested = context.steps.some(
    (one) => one.kind === 'nested' && !isNested(one) && isAccepted(one),
  );
  return context.steps
    .filter((later) => needsConsent(later) && !isAccepted(later) && !(acceptsNested && isNested(later)))
    .filter((later) => arrival >= 0 && findLastFact('applied', later, context, at) > arrival)
    .filter((later) =>
      listPrerequisites(later, context).some(
        (one) => one === step || (one.kind === 'nested' && isNested(step)),
      ),
    );
}

/** The target cannot tell whether a request was interrupted on its way, and a backup does not know what came after it. */
const mayBeInEffect = (step: Placed, context: Context) =>
  findLastFact('applied', step, context) >= 0 ||
  context.copies.length > 0 ||
  listRealRuns(context)
    .flatMap(({ executions }) => executions.flatMap(({ status }) => listActions(status)))
    .some(({ id, effect }) => id === step.id && effect === 'Unknown');

/** The HTTP server always answers the question whether it is back, but only an action can reach it through a pod. */
const mayStaySilent = ({ kind, answers }: Placed, { generated }: Context) =>
  kind === 'dead' ||
  (kind === 'request' &&
    generated.route !== 'url' &&
    answers.some((one) => ['silent', 'lost'].includes(one)));

function hasCause(entry: string, context: Context): boolean {
  const { family, steps } = context;
  if (family.runMode === 'Drill') return false;
  if (isAboutTarget(entry))
    return (
      listRealRuns(context).some(({ runMode }) => runMode === 'Emergency') &&
      steps.some((step) => mayStaySilent(step, context))
    );
  // Without undoUnknown, a step after the backup stays even if it has an undo.
  // The rollback of a command names its run, so it differs between two attempts.
  const isContested = context.generated.route === 'exec' && listRealRuns(context).length > 1;
  const stays = (step: Step) => needsConsent(step) || context.copies.length > 0 || isContested;
  return steps.some((step) => isEntryOf(entry, step) && stays(step) && mayBeInEffect(step, context));
}

const RULES: Record<string, (context: Context) => string[]> = {
  order: (context) =>
    context.own.flatMap(({ what, thing }, index) => {
      const step = context.steps.find(({ id }) => id === thing);
      if (what !== 'arrived' || step === undefined || !runsEveryStep(context)) return [];
      const open = listPrerequisites(step, context).filter(
        (one) => !isSettled(one, context.own.slice(0, index), context) && !mayBeUnseen(one, context),
      );
      return open.slice(0, 1).map(({ id }) => `ran ${thing} without ${id}`);
    }),

  once: ({ generated, own, steps }) =>
    own.flatMap(({ what }, index) => {
      if (what !== 'continued') return [];
      const [before, after] = [own.slice(0, index), own.slice(index)];
      return (
        steps
          // A retry or a rollback starts a nested plan again.
          .filter((step) => !isNested(step) || generated.onFailure === 'Stop')
          .filter(
            (step) =>
              has(before, 'applied', step) && has(after, 'arrived', step) && !has(after, 'repeated', step),
          )
          .map(({ id }) => `repeated ${id} without asking`)
      );
    }),

  ticket({ generated, own, steps }) {
    const source = steps.find(({ name }) => name === findTicketSource(generated)?.name);
    if (source === undefined) return [];
    return own.flatMap(({ what, thing, value }, index) => {
      if (value === undefined || !thing.startsWith('s1a')) return [];
      const before = own.slice(0, index);
      const valuesOf = (kind: Fact['what'], id: string) =>
        before.filter((fact) => fact.what === kind && fact.thing === id).map((fact) => fact.value);
      if (what === 'undone')
        return valuesOf('applied', thing)
          .filter((used) => used !== value)
          .map((used) => `ran ${thing} with ${used}, but undid it with ${value}`);
      const mayLack =
        generated.failurePolicy === 'Continue' ||
        source.isTolerated ||
        !has(before, 'succeeded', source) ||
        has(before, 'skipped', source);
      const allowed = [...valuesOf('issued', source.id), ...(mayLack ? ['none'] : [])];
      return what === 'arrived' && !allowed.includes(value) ? [`ran ${thing} with ticket ${value}`] : [];
    });
  },

  finally({ generated, family, own, steps }) {
    const [root] = family.executions;
    if (!generated.hasFinally || family.runMode === 'Drill' || root.status.preemptedBy !== undefined)
      return [];
    const phases = family.executions
      .filter(({ spec, status }) => spec.planRef === root.spec.planRef && status.temporal)
      // A lost command holds the stage back, and the run must report that.
      .filter(({ status }) => generated.route !== 'exec' || !status.message?.includes('"z" was not run'))
      .map(({ status }) => status.phase)
      .toReversed();
    const seen = own.filter(({ what }) => what === 'closed').map(({ value }) => value);
    if (seen.join() !== phases.join())
      return [`ended as ${phases.join()}, but its finally stage saw ${seen.join()}`];
    // A request that was interrupted can still arrive.
    const later =
      root.status.phase === 'Succeeded' ? own.slice(own.findLastIndex(({ what }) => what === 'closed')) : [];
    return steps
      .filter((step) => has(later, 'arrived', step))
      .map(({ id }) => `ran ${id} after its finally stage`);
  },

  secret: ({ family, copies }) =>
    JSON.stringify([family.executions, family.report, copies]).includes('canary-')
      ? ['shows a secret output']
      : [],

  success(context) {
    if (context.family.executions[0].status.phase !== 'Succeeded' || context.family.runMode === 'Drill')
      return [];
    return context.steps
      .filter((step) => !isNested(step) && !isSettled(step, context.own, context))
      .map(({ id }) => `succeeded without ${id}`);
  },

  /** The clean-up of a fenced drill never stops. */
  fence: (context) =>
    context.facts.flatMap(({ what, thing, by }, at) => {
      const { family, steps } = context;
      const step = steps.find(({ id }) => thing === `live-${id}`);
      if (what !== 'undone' || step === undefined || family.runMode === 'Drill' || !family.ids.includes(by))
        return [];
      return listStepsOnTop(step, at, context).map(
        ({ id }) => `undid ${step.id} without consent while ${id}, which has no undo, was in effect`,
      );
    }),

  silent(context) {
    const { family, steps, copies } = context;
    const hasGivenUp =
      family.runMode === 'Emergency' &&
      family.executions[0].status.phase === 'Succeeded' &&
      steps.some((one) => one.kind === 'dead' && one.isTolerated && one.when === 'always' && !isNested(one));
    return (hasGivenUp && copies.length === 0 ? listOwnReverts(context) : [])
      .filter(({ spec, status }) => status.temporal !== undefined && !spec.accept?.some(isAboutTarget))
      .map(() => 'was reverted without consent while a target that it gave up was silent');
  },

  refused: (context) =>
    listOwnReverts(context).flatMap(({ status: { reason, message, unaccepted = [] } = {} }) =>
      `${reason} ${message}`.includes('InvalidField')
        ? [`rejects the consent that it asked for: ${message}`]
        : unaccepted
            .filter((entry) => !hasCause(entry, context))
            .map((entry) => `needlessly asks for ${entry}`),
    ),

  reverted({ family, families, steps, afterReverts }) {
    const isFull = ({ finalConditions }: Family) =>
      finalConditions.some(
        ({ type, status, reason }) =>
          status === 'True' &&
          (['FullyReverted', 'RolledBack'].includes(type) || (type === 'CleanedUp' && reason === 'Undone')),
      );
    if (!isFull(family)) return [];
    const marked = steps.filter((step) => lacksRollback(step) && !needsConsent(step));
    const left = Object.entries(afterReverts)
      .filter(([, by]) => family.ids.includes(by) || families.every(isFull))
      .filter(([thing]) => !marked.some(({ id }) => thing.endsWith(id)));
    return left.map(([thing]) => `claims to be undone, but ${thing} is not as before`);
  },

  revertible: ({ family, steps, copies, afterReverts }) =>
    steps
      .filter(
        (step) =>
          copies.length === 0 && !lacksRollback(step) && family.ids.includes(afterReverts[`live-${step.id}`]),
      )
      .map(({ id }) => `has left ${id}, although its undo works`),

  overwritten({ generated, family, facts, beforeReverts }) {
    if (family.runMode !== 'Drill' || generated.drill !== 'after') return [];
    return facts
      .filter(
        ({ what, thing, by }) =>
          what === 'applied' &&
          family.ids.includes(by) &&
          thing in beforeReverts &&
          !family.ids.includes(beforeReverts[thing]),
      )
      .map(({ thing }) => `changed ${thing} while a real run had it in effect`);
  },

  effect: ({ family, copies, own }) =>
    [...family.executions, ...copies.filter(({ spec }) => spec.operationType === 'Execute')]
      .filter(({ status }) => status.continuedBy === undefined)
      .flatMap(({ metadata: { name, uid }, status }) =>
        listActions(status)
          .filter(({ effect, phase }) => effect === 'None' || (effect === undefined && phase === 'Skipped'))
          .filter(({ id }) =>
            own.some(
              ({ what, thing, by }) =>
                what === 'applied' &&
                thing === id &&
                [name, uid, status.continues?.origin, status.continues?.parts[0].name].includes(by),
            ),
          )
          .map(({ id }) => `claims that ${id} had no effect`),
      ),

  drill({ generated, family, families, steps, own, beforeReverts }) {
    const real = families.filter(({ runMode }) => runMode !== 'Drill');
    if (
      generated.drill === 'none' ||
      family.runMode === 'Drill' ||
      real.some(({ executions }) => executions.some(wasRolledBack))
    )
      return [];
    const isKept = ({ id, kind }: Placed) =>
      kind === 'write'
        ? real.some(({ ids }) => ids.includes(beforeReverts[`live-${id}`]))
        : `live-${id}` in beforeReverts;
    return steps
      .filter((step) => has(own, 'applied', step) && !isKept(step))
      .map(({ id }) => `lost ${id} to a drill`);
  },

  rto(context) {
    const { generated, family, steps, own } = context;
    const [root] = family.executions;
    if (root.status.objectives?.rto?.state !== 'Met') return [];
    if (wasRolledBack(root)) return ['met its RTO, but was rolled back'];
    const goal =
      generated.recoveredAfter < generated.stages.length ? `s${generated.recoveredAfter}` : undefined;
    const needed = steps.filter((step) => !isNested(step) && (goal ?? step.stage.name) === step.stage.name);
    const unseen =
      family.executions.length > 1 &&
      steps.some((step) => mayBeUnseen(step, context)) &&
      generated.drillDefault === 'Run';
    if (!unseen && !own.some(({ what }) => what === 'succeeded')) return ['met its RTO, but nothing ran'];
    return needed
      .filter((step) => family.runMode !== 'Drill' && !isSettled(step, own, context))
      .map(({ id }) => `met its RTO without ${id}`);
  },

  report({ family: { report, decisions }, steps, own }) {
    if (report === undefined) return [];
    const reported = [report, ...(report.nested ?? [])].flatMap((run) => run.steps);
    const isShown = (step: Placed) =>
      reported.filter(
        ({ name, phase, tone }) => name.startsWith(step.name) && (phase === 'Failed' || tone === 'warning'),
      ).length >= own.filter(({ what, thing }) => what === 'failed' && thing.startsWith(step.name)).length;
    return [
      ...steps
        .filter((step) => has(own, 'failed', step) && !isShown(step))
        .map(({ id }) => `does not report the failure of ${id}`),
      ...decisions
        .filter((text) => !report.audit.some(({ comment }) => comment?.endsWith(text)))
        .map((text) => `does not report "${text}"`),
    ];
  },
};
