/** Decides when a plan is evaluated (O5.4). Every replica reaches the same answer from the plan's status. */
import { canonicalJson } from '../../../api/core/json.js';
import { sha256 } from '../../../api/core/sha256.js';
import { findOwningApplication } from '../../../api/plan/application/moves.js';
import { readinessIntervalMs } from '../../../api/plan/readiness/interval.js';
import { CHECK_READINESS_ANNOTATION } from '../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import { describeOwedByOpposite } from '../reversal/opposite-runs.js';
import type { DrDeps } from '../types.js';
import { findNewestDrill } from './checks.js';
import { readNestedReadiness } from './nested.js';

/** Objects that are applied together cause one evaluation. */
const AFTER_CHANGE_MS = 5000;
/** The evaluations that became due while no bridge ran are spread over this time. */
const CATCH_UP_MS = 5 * 60_000;
const STALE_INTERVALS = 3;

/** Changes whenever something happens that the bridge can see and that may change a plan's readiness. */
export function digestReadinessInputs(plan: DRPlan, deps: Pick<DrDeps, 'caches' | 'policies'>): string {
  const versionOf = (object: Pick<DRPlan, 'metadata'> | undefined): string =>
    `${object?.metadata.uid}/${object?.metadata.generation}`;
  const inputs = {
    plan: versionOf(plan),
    ready: findCondition(plan.status?.conditions, 'Ready')?.reason,
    workflows: listWorkflowRefs(plan).map(({ namespace, name }) =>
      versionOf(deps.caches.workflows.get(namespace, name)),
    ),
    policies: deps.policies().map(versionOf).sort(),
    run: plan.status?.executionHistory?.[0]?.uid,
    drill: findNewestDrill(plan)?.uid,
    nested:
      readNestedReadiness(plan, deps.caches)
        .map(({ name, status, reason }) => `${name}/${status}/${reason}`)
        .join() || undefined,
    owed: describeOwedByOpposite(deps.caches, plan).length || undefined,
    moved:
      findOwningApplication(plan) &&
      deps.caches.plans.get(plan.metadata.namespace, plan.spec.reversedBy?.[0] ?? '')?.status
        ?.lastExecutionRef,
    request: readRequest(plan),
  };
  return sha256(canonicalJson(inputs)).slice(0, 16);
}

/** The annotation's value. A longer one is cut, because status repeats it. */
export const readRequest = ({ metadata }: Pick<DRPlan, 'metadata'>): string | undefined =>
  metadata.annotations?.[CHECK_READINESS_ANNOTATION]?.slice(0, 256);

/**
 * Returns when the next evaluation is due. All times are Unix milliseconds.
 *
 * @param seen.changedAt when this replica first saw the current inputs, if they are not the evaluated ones
 * @param seen.startedAt when this replica started
 */
export function findDueTime(
  plan: DRPlan,
  seen: { changedAt: number | undefined; startedAt: number },
): number {
  const { evaluatedAt = '', request } = plan.status?.readiness ?? {};
  if (seen.changedAt !== undefined) {
    const isRequested = ![undefined, request].includes(readRequest(plan));
    return seen.changedAt + (isRequested ? 0 : AFTER_CHANGE_MS);
  }
  // From 0 to 1, and the same on every replica.
  const jitter = Number.parseInt(sha256(`${plan.metadata.uid}/${evaluatedAt}`).slice(0, 8), 16) / 2 ** 32;
  const due = Date.parse(evaluatedAt) + readinessIntervalMs(plan.spec.readiness ?? {}) * (0.8 + 0.4 * jitter);
  return Math.round(due >= seen.startedAt ? due : seen.startedAt + CATCH_UP_MS * jitter);
}

/** When the last result becomes `Stale`. NaN if there is none. */
export const findStaleTime = ({ spec, status }: DRPlan): number =>
  Date.parse(status?.readiness?.evaluatedAt ?? '') +
  STALE_INTERVALS * readinessIntervalMs(spec.readiness ?? {});
