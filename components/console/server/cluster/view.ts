/** Builds the user's view of an object, with what its system needs besides the object. */
import { API_VERSION, CHANGE_CAUSE } from '../../../../api/core/group.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { printable } from '../../../../api/core/text.js';
import type { ViewModel, ViewOperation } from '../../../../api/core/view/model.js';
import { optionalText, readTextInput } from '../../../../api/core/view/parts.js';
import { movePlanName } from '../../../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../../../api/plan/application/names.js';
import { findNextSite, withManualSteps } from '../../../../api/plan/application/runbook.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { TOLERATED } from '../../../../api/plan/reasons/properties.js';
import { askLive } from '../../../../api/plan/runs/graph.js';
import { findReverted } from '../../../../api/plan/runs/relations.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';
import { withoutConflictAdvice } from '../../../../api/plan/undo/conflict-advice.js';
import { listSilentDebtors } from '../../../../api/plan/view/lead.js';
import { readPlanSources } from '../../../../api/plan/view/plan-sources.js';
import { buildRunbook } from '../../../../api/plan/view/runbook.js';
import { buildStartForm } from '../../../../api/plan/view/start-form.js';
import { withStepResults } from '../../../../api/plan/view/step-results.js';
import {
  buildView,
  findResultConfigMapName,
  hasViewFailed,
  type ViewOptions,
} from '../../../../api/view-models.js';
import { ignoring, isForbidden, KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { UserContext } from '../context.js';
import { createObjectReader } from './read.js';

const isPlan = (object: KubeObject): object is KubeObject & DRPlan =>
  object.apiVersion === API_VERSION && object.kind === 'DRPlan';

const isExecution = (object: KubeObject): object is KubeObject & DRPlanExecution =>
  object.apiVersion === API_VERSION && object.kind === 'DRPlanExecution';

const isApplication = (object: KubeObject): object is KubeObject & DRApplication =>
  object.apiVersion === API_VERSION && object.kind === APPLICATION_TYPE.kind;

/** Another revert may have finished the work of one that has stopped. */
const isStoppedRevert = (object: KubeObject): boolean =>
  isExecution(object) &&
  object.spec.operationType === 'Revert' &&
  ['Failed', 'Cancelled'].includes(object.status?.phase ?? '');

export const readsOtherObjects = (object: KubeObject): boolean =>
  isPlan(object) || isApplication(object) || isStoppedRevert(object);

export async function loadView(user: UserContext, object: KubeObject): Promise<ViewModel> {
  const flowKinds = (await user.kinds.list(user.api)).filter(({ isTaskFlow }) => isTaskFlow);
  const options = { user: user.session.user, flowGroups: user.flowGroups, flowKinds };
  const view = await (isPlan(object)
    ? loadPlanView(user, object, options)
    : isExecution(object)
      ? loadRunView(user, object, options)
      : isApplication(object)
        ? loadApplicationView(user, object, options)
        : loadOtherView(user, object, options));
  return { ...view, operations: view.operations.map(withReason) };
}

async function loadPlanView(user: UserContext, plan: DRPlan, options: ViewOptions): Promise<ViewModel> {
  const alone = buildView(plan, options);
  if (hasViewFailed(alone)) return alone;
  const { lookup, recentRuns } = await readPlanSources(plan, createObjectReader(user));
  const view = buildView(plan, { ...options, form: buildStartForm(plan, lookup), recentRuns });
  return { ...view, steps: buildRunbook(plan, lookup, recentRuns) };
}

async function loadApplicationView(
  user: UserContext,
  application: DRApplication,
  options: ViewOptions,
): Promise<ViewModel> {
  const { name, namespace = '' } = application.metadata;
  const read = createObjectReader(user);
  const found = await Promise.all(
    application.spec.sites.map((site) =>
      read<DRPlan>({
        apiVersion: API_VERSION,
        kind: 'DRPlan',
        namespace,
        name: movePlanName(name, site),
      }).catch(ignoring(isForbidden)),
    ),
  );
  const plans = found.filter((plan) => plan !== undefined);
  const view = buildView(application, { ...options, plans });
  const to = findNextSite(application, plans);
  const next = plans.find(({ metadata }) => metadata.name === movePlanName(name, to));
  if (next === undefined || hasViewFailed(view)) return view;
  const { lookup, recentRuns } = await readPlanSources(next, read);
  return { ...view, steps: withManualSteps(application, to, buildRunbook(next, lookup, recentRuns)) };
}

/** What the lead says of a run whose old site was silent. */
const OWED_REASONS: ReadonlySet<string | undefined> = new Set([TOLERATED, 'StepsOwed', 'Unreachable']);

async function loadRunView(
  user: UserContext,
  run: KubeObject & DRPlanExecution,
  options: ViewOptions,
): Promise<ViewModel> {
  const key = {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace: run.metadata.namespace ?? '',
  } as const;
  // Without the target, the operations are offered, and admission decides.
  const read = (name: string): Promise<DRPlanExecution | undefined> =>
    createObjectReader(user)<DRPlanExecution>({ ...key, name }).catch(() => undefined);
  const reverted = isStoppedRevert(run) ? await askLive(read, (runs) => findReverted(runs, run)) : undefined;
  const plan = isTerminalExecution(run.status?.phase)
    ? await createObjectReader(user)<DRPlan>({ ...key, kind: 'DRPlan', name: run.spec.planRef }).catch(
        () => undefined,
      )
    : undefined;
  const view = buildView(run, { ...options, reverted, planStatus: plan?.status });
  if (hasViewFailed(view)) return view;
  const isInLead = listSilentDebtors(run).length > 0;
  const problems = view.problems
    .filter(({ reason }) => !isInLead || !OWED_REASONS.has(reason))
    .map((one) => ({ ...one, message: withoutConflictAdvice(one.message) }));
  return { ...view, problems, steps: withStepResults(view.steps, run) };
}

async function loadOtherView(
  { api }: UserContext,
  object: KubeObject,
  options: ViewOptions,
): Promise<ViewModel> {
  const name = findResultConfigMapName(object);
  if (name === undefined) return buildView(object, options);
  try {
    const path = `/api/v1/namespaces/${object.metadata.namespace}/configmaps/${name}`;
    const { data } = await api.json<{ data?: Record<string, string> }>({ method: 'GET', path });
    return buildView(object, { ...options, results: data });
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const view = buildView(object, options);
    if (error.code === 404) return view;
    const problem = {
      subject: 'The results by cluster are not shown',
      tone: 'warning',
      message: error.message,
    } as const;
    return { ...view, problems: [...view.problems, problem] };
  }
}

/** A request without a field for the reason stores it where the CLI does (O12.5). */
function withReason(operation: ViewOperation): ViewOperation {
  if (operation.inputs.some(({ name }) => name === 'reason' || name === 'comment')) return operation;
  return {
    ...operation,
    inputs: [...operation.inputs, optionalText('reason')],
    addInputs(inputs) {
      const write = operation.addInputs?.(inputs) ?? operation.write;
      const reason = readTextInput(inputs, 'reason');
      if (reason === undefined) return write;
      const cause = { [CHANGE_CAUSE]: `${operation.id}: ${printable(reason)}` };
      if (write.kind === 'annotations') return { ...write, annotations: { ...write.annotations, ...cause } };
      const { metadata } = write.object;
      return {
        ...write,
        object: {
          ...write.object,
          metadata: { ...metadata, annotations: { ...metadata?.annotations, ...cause } },
        },
      };
    },
  };
}
