/**
 * Has a worker read the sites of an application when that is due (O13.4). A crash loses nothing: the survey stays due, and
 * the next attempt finds the same workflow or starts another.
 */
import { canonicalJson } from '../../../api/core/json.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { listDeclarations } from '../../../api/plan/application/inventory.js';
import { findDestination, findOtherSite, rejoinPlanName } from '../../../api/plan/application/moves.js';
import { buildSurveyScope } from '../../../api/plan/application/entries.js';
import { SURVEY_INTERVAL_MS } from '../../../api/plan/application/sites.js';
import { isNewPlannedRun } from '../../../api/plan/application/runs.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import type { DRPlanExecution, SiteReading } from '../../../api/plan/types.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { findCondition } from '../../core/status/conditions.js';
import { isStandby } from '../journal/standby.js';
import {
  buildCheckIdentity,
  pollReadinessWorkflow,
  startReadinessWorkflow,
} from '../readiness/check-workflow.js';
import type { EvaluationDeps } from '../readiness/evaluation.js';
import { GIVE_WAY_MS, type GiveWayDeps } from '../readiness/give-way.js';
import { createEvaluationSlots } from '../readiness/slots.js';
import type { DrDeps } from '../types.js';
import { listOwnedPlans } from './owned.js';
import { prepareProbes, recordProbedSurvey } from './probes.js';
import { findEarliestSurvey, isSurveyFresh, WAITING_FOR_SURVEY } from './start.js';

export type SurveyDeps = EvaluationDeps & GiveWayDeps & Pick<DrDeps, 'events' | 'journal' | 'writer'>;

export interface Surveys {
  /** Starts or polls a survey. Returns the milliseconds until it should be called again. */
  advance(application: DRApplication): Promise<number>;
  forget(key: string): void;
}

/** Times are Unix milliseconds. */
interface Attempt {
  version: string;
  workflowId: string;
  startedAt: number;
  /** The UID of the execution that waits for it. */
  wantedBy: string | undefined;
  /** Set if it was lost. */
  notBefore?: number;
}

const MAX_SURVEYS = 8;
const POLL_MS = { min: 250, max: 2000 };
/** Replicas share a survey that they start within this period. */
const PERIOD_MS = 30_000;

/** A survey is obsolete once the spec has changed, a move has begun or another survey is recorded. */
const versionOf = ({ metadata, status }: DRApplication): string =>
  canonicalJson([metadata.uid, metadata.generation, status?.move, status?.surveyedAt]);

export function createSurveys(deps: SurveyDeps, enqueue: (key: string) => void): Surveys {
  const attempts = new Map<string, Attempt>();
  // All runs of a site at once would make its surveys time out. They have their own slots, so that no regular one delays them.
  const [regular, wanted] = [
    createEvaluationSlots(MAX_SURVEYS, enqueue),
    createEvaluationSlots(MAX_SURVEYS, enqueue),
  ];

  function release(key: string): void {
    regular.release(key);
    wanted.release(key);
  }

  function forget(key: string): void {
    attempts.delete(key);
    release(key);
  }

  async function advance(application: DRApplication, key: string): Promise<number> {
    const [now, version] = [deps.kube.now(), versionOf(application)];
    const waiting = findWaitingRun(deps, application);
    let attempt = attempts.get(key);
    // A run does not wait for a survey that began too early for it.
    const isTooEarly = waiting !== undefined && attempt?.wantedBy === undefined;
    if (attempt?.version !== version || isTooEarly || now >= (attempt.notBefore ?? Infinity)) {
      const due = waiting === undefined ? findDueTime(deps, application) : findEarliestSurvey(waiting);
      if (due > now || application.status?.move?.running === true) {
        forget(key);
        return due > now ? due - now : Infinity;
      }
      // A survey that came any later would let the last one become Stale.
      const isOverdue = application.status?.surveyedAt !== undefined && now - due >= SURVEY_INTERVAL_MS;
      if (waiting === undefined && !isOverdue && deps.mustGiveWay()) {
        forget(key);
        return GIVE_WAY_MS;
      }
      attempts.delete(key);
      const [own, other] = waiting === undefined ? [regular, wanted] : [wanted, regular];
      other.release(key);
      if (!own.acquire(key)) return Infinity;
      attempt = await startSurvey(deps, application, {
        version,
        startedAt: now,
        wantedBy: waiting?.metadata.uid,
      });
      attempts.set(key, attempt);
    }
    if (attempt.notBefore !== undefined) return attempt.notBefore - now;
    const state = await pollReadinessWorkflow<SiteReading[]>(deps, attempt);
    if (state === undefined)
      return Math.min(POLL_MS.max, Math.max(POLL_MS.min, (now - attempt.startedAt) / 2));
    release(key);
    if (state.kind === 'lost') {
      const message = `survey "${state.workflowId}" has no result: ${state.why}; it is repeated`;
      deps.events.record(application, {
        type: FAILURE_EVENT,
        reason: 'ReadinessNotEvaluated',
        action: 'Check',
        message,
        key: version,
      });
      attempt.notBefore = now + PERIOD_MS;
      return PERIOD_MS;
    }
    const to =
      waiting && isNewPlannedRun(waiting) ? findDestination(application, waiting.spec.planRef) : undefined;
    const result = {
      readings: state.outcome,
      startedAt: new Date(attempt.startedAt).toISOString(),
      source: to && findOtherSite(application, to),
      isStandby: isStandby(deps),
      hasSwitch: application.spec.switch !== undefined,
    };
    await deps.writer.status(deps.caches.applications, refOf(application), (current) =>
      versionOf(current) === version ? recordProbedSurvey(current, result, now) : undefined,
    );
    forget(key);
    return POLL_MS.max;
  }

  return {
    forget,
    advance: (application) =>
      advance(application, keyOf(application)).catch((error: unknown) => {
        // An application that keeps failing must not hold a slot while it backs off.
        forget(keyOf(application));
        throw error;
      }),
  };
}

const findWaitingRun = (deps: SurveyDeps, application: DRApplication): DRPlanExecution | undefined =>
  listOwnedPlans(deps, application)
    .flatMap(({ metadata }) => deps.caches.graph.openOfPlan(metadata.namespace, metadata.name))
    .filter(({ status }) => findCondition(status?.conditions, 'Progressing')?.reason === WAITING_FOR_SURVEY)
    .find((run) => !isSurveyFresh(application, run, deps.kube.now()));

/** A request for the readiness of a plan, as from `drover ready --now`, also reads the sites again. So does a rejoin. */
function findDueTime(deps: SurveyDeps, application: DRApplication): number {
  const surveyedAt = Date.parse(application.status?.surveyedAt ?? '') || 0;
  const checkedAt = listOwnedPlans(deps, application).map(({ status }) =>
    Date.parse(status?.readiness?.evaluatedAt ?? ''),
  );
  const { metadata, spec } = application;
  const rejoinedAt = spec.sites.map((site) => {
    const plan = deps.caches.plans.get(metadata.namespace, rejoinPlanName(metadata.name, site));
    return Date.parse(plan?.status?.executionHistory?.[0]?.completionTime ?? '');
  });
  return Math.min(
    surveyedAt + SURVEY_INTERVAL_MS,
    ...[...checkedAt, ...rejoinedAt].filter((time) => time > surveyedAt),
  );
}

async function startSurvey(
  deps: SurveyDeps,
  application: DRApplication,
  attempt: Omit<Attempt, 'workflowId'>,
): Promise<Attempt> {
  const {
    metadata: { name, namespace = 'default', uid = '' },
    spec,
    status,
  } = application;
  const { cluster, sealer, settings } = deps;
  const { startedAt, version, wantedBy } = attempt;
  // Only a holder of the keyring can predict the ID.
  const [digits] = sealer.digits({ version, wantedBy, period: Math.floor(startedAt / PERIOD_MS) });
  const workflowId = `dr-readiness/${cluster}/${namespace}/${name}/${digits}`;
  const account = spec.serviceAccountName ?? settings.defaultServiceAccount;
  const run = buildCheckIdentity(
    cluster,
    { plan: { name, namespace, uid }, runMode: 'Planned' },
    { name, account },
  );
  const probes = await prepareProbes(deps, application, account);
  const declarations = Object.fromEntries(
    spec.sites.map((site) => [site, listDeclarations(status?.gaps, site)]),
  );
  await startReadinessWorkflow(
    deps,
    { workflowId, run, survey: { sites: spec.sites, ...buildSurveyScope(spec), declarations, probes } },
    startedAt,
  );
  return { ...attempt, workflowId };
}
