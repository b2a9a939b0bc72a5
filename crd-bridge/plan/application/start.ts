/** What an application adds to the start of a run of one of its plans (O13.6, O13.7). */
import { checkConsent, formatRisk } from '../../../api/plan/consent.js';
import {
  checkMove,
  DISCARD_PARAMETER,
  findDestination,
  findOwningApplication,
  findRejoiningSite,
  SITE_PARAMETERS,
} from '../../../api/plan/application/moves.js';
import { checkNamespaceClaim } from '../../../api/plan/application/ready.js';
import { checkRejoin, listUnjoinedRisks } from '../../../api/plan/application/rejoin.js';
import { isNewPlannedRun, listOverwriteRisks, listRestartRisks } from '../../../api/plan/application/runs.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import { isPreview } from '../../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { StartDecision } from '../../core/kind.js';
import { findCondition } from '../../core/status/conditions.js';
import { readLiveExecution } from '../executions.js';
import { executionLogFields } from '../log-fields.js';
import { holdExecutionAndRequeue } from '../start/hold.js';
import { executionIdentityOf } from '../start/identity.js';
import { checkPlanPhase, planBusy, usesRecordedSnapshot } from '../start/plan-checks.js';
import { rejectStart, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import type { DrDeps } from '../types.js';
import { followMoves, type MoveDeps } from './moves.js';
import { findApplicationOf, listOwnedPlans } from './owned.js';
import { hasStartedNewSite } from './revert.js';

type Deps = MoveDeps & Pick<DrDeps, 'log'>;

export const WAITING_FOR_SURVEY = 'WaitingForSurvey';
const OWN_PARAMETERS = [...SITE_PARAMETERS, DISCARD_PARAMETER];
const POLL_MS = 500;
/** An execution may have waited for approval since its creation. */
const MAX_SURVEY_AGE_MS = 90_000;

/** A creation time has no fractions of a second, so only a survey from the next second on is known to be later. */
export const findEarliestSurvey = ({ metadata }: DRPlanExecution): number =>
  Date.parse(metadata.creationTimestamp ?? '') + 1000;

export const isSurveyFresh = (
  { metadata, status }: DRApplication,
  execution: DRPlanExecution,
  now: number,
): boolean =>
  status?.observedGeneration === metadata.generation &&
  Date.parse(status?.surveyedAt ?? '') >= Math.max(findEarliestSurvey(execution), now - MAX_SURVEY_AGE_MS);

/** No failure to write the status of an application may hold up an Emergency run. */
const followMovesFor = (
  deps: Deps,
  execution: DRPlanExecution,
  application: DRApplication,
): Promise<DRApplication | undefined> =>
  followMoves(deps, application).catch((error: unknown) => {
    if (execution.spec.runMode !== 'Emergency') throw error;
    deps.log.warn(
      { ...executionLogFields(execution), err: error },
      'could not record a move in its application',
    );
    return undefined;
  });

/**
 * Call it before the lock is taken.
 *
 * @param target the run that a revert undoes
 * @throws StartRejectedError
 */
export async function awaitMove(
  deps: Deps,
  execution: DRPlanExecution,
  plan: DRPlan,
  target: DRPlanExecution | undefined,
): Promise<StartDecision | undefined> {
  if (findOwningApplication(plan) === undefined) return undefined;
  const known = findApplicationOf(deps, plan);
  const rejoining = known && findRejoiningSite(known, plan.metadata.name);
  if (known !== undefined && rejoining !== undefined) {
    // A revert copies no data.
    if (execution.spec.operationType === 'Execute')
      throwIfRejected(checkRejoin((await followMoves(deps, known)) ?? known, rejoining, execution.spec));
    return undefined;
  }
  const to = known && findDestination(known, plan.metadata.name);
  if (known === undefined || to === undefined) {
    // A plan that has outlasted its application is an ordinary one.
    const ordinary = { ...plan, metadata: { ...plan.metadata, labels: {} } };
    throwIfRejected(checkPlanPhase(execution, ordinary, executionIdentityOf(execution), deps.caches.graph));
    return undefined;
  }
  const { spec } = execution;
  if (spec.mode === 'Delete' || spec.params?.some(({ name }) => OWN_PARAMETERS.includes(name)) === true)
    rejectStart(
      'InvalidField',
      `plan "${plan.metadata.name}" moves application "${known.metadata.name}" to ${to}, so it takes neither mode Delete nor the parameters from, to and discard; remove them`,
    );
  const application = isPreview(execution) ? undefined : await followMovesFor(deps, execution, known);
  if (application === undefined) return undefined;
  const isPlanned = isNewPlannedRun(execution);
  const { move } = application.status ?? {};
  // No survey runs during a move, and a run that waited for its end would move the application straight back.
  const isLocked = listOwnedPlans(deps, application).some(
    ({ status }) => status?.currentExecution !== undefined,
  );
  if (isPlanned && isLocked && move?.running === true)
    throwIfRejected(
      planBusy(
        plan.metadata.name,
        `execution "${move.execution}" is moving its application; wait for it to finish, or cancel it`,
      ),
    );
  const movesBack = target !== undefined && !isSkipAllRevert(spec) && hasStartedNewSite(target);
  // The old site may have run again, and a release may have added a workload.
  const goesOn = spec.continueExecutionRef !== undefined && (spec.runMode ?? 'Planned') === 'Planned';
  const needsSurvey = isPlanned || ((movesBack || goesOn) && !isLocked);
  const ready = findCondition(application.status?.conditions, 'Ready');
  if (
    isPlanned &&
    ready?.observedGeneration === application.metadata.generation &&
    ['InvalidSpec', 'NameTaken'].includes(ready?.reason ?? '')
  )
    rejectStart(
      'PlanInvalid',
      `application "${known.metadata.name}" cannot update its plans: ${ready?.message}`,
    );
  if (needsSurvey && !isSurveyFresh(application, execution, deps.kube.now())) {
    const decision = await holdExecutionAndRequeue(deps, POLL_MS, execution, {
      reason: WAITING_FOR_SURVEY,
      message: `the run starts once a worker has read both sites of application "${known.metadata.name}"`,
    });
    return decision.kind === 'wait' ? { ...decision, keepsTurn: true } : decision;
  }
  if (spec.continueExecutionRef !== undefined && move?.restarted === true) {
    const earlier = await readLiveExecution(
      deps.kube,
      execution.metadata.namespace,
      spec.continueExecutionRef,
    );
    const risks =
      earlier === undefined ? [] : listRestartRisks(application, plan, { earlier, isPlanned: goesOn });
    throwIfRejected(checkConsent(spec.accept ?? [], risks, () => false));
  }
  if (usesRecordedSnapshot(execution)) return undefined;
  throwIfRejected(checkMove(application, to));
  if (isPlanned) throwIfRejected(checkNamespaceClaim(application, deps.caches.applications.list()));
  const gaps = (isPlanned ? (application.status?.gaps ?? []) : []).map(
    ({ subject, message, reason, site }) => ({
      entry: formatRisk('PlanNotReady', `${plan.metadata.name}/${subject}`),
      refusal:
        reason === 'SiteUnreachable' && site !== to
          ? `${message}; if it is lost, use --run-mode Emergency`
          : message,
    }),
  );
  const findPlan = (name: string): DRPlan | undefined => deps.caches.plans.get(plan.metadata.namespace, name);
  const unjoined = spec.runMode === 'Emergency' ? listUnjoinedRisks(application, to, findPlan) : [];
  const risks = [...listOverwriteRisks(application, plan, to), ...unjoined, ...gaps];
  // A gap may close by itself, so an entry that matches none is no mistake.
  throwIfRejected(checkConsent(spec.accept ?? [], risks, () => false));
  return undefined;
}

/** Call it under the lock, so that the inventory is frozen before the run can read it or stop anything. */
export async function recordMoveStart(deps: Deps, execution: DRPlanExecution, plan: DRPlan): Promise<void> {
  const application = findApplicationOf(deps, plan);
  if (application !== undefined && !isPreview(execution)) await followMovesFor(deps, execution, application);
}
