/** Creates the continuation that `drover continue --owed` would, at a limited rate (S9.22). */
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/core/group.js';
import { buildContinuationSpec } from '../../../api/plan/continuation.js';
import { labelValue } from '../../../api/plan/naming.js';
import { CATCH_UP_USER, listCatchUpNames } from '../../../api/plan/runs/automatic-catch-up.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { ignoring, isAlreadyExists } from '../../../kube/error.js';
import { readNestedRuns } from '../continuation/nested-runs.js';
import { compileContinuation } from '../continuation/work.js';
import { readLiveExecution } from '../executions.js';
import type { HolderDeps } from '../lock/opposite-release.js';
import { reviewOppositeRuns } from '../reversal/opposite-runs.js';
import { addAdmissionStamp } from '../start/admission-stamp.js';
import { StartRejectedError, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import { findContinuedWork } from '../start/work-source.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { wasTried, type Step } from './steps.js';

/** The read of the new site is too old for a later start. */
const START_DEADLINE_SECONDS = 60;
const FIRST_RETRY_MS = 30_000;
const RETRY_FACTOR = 4;

export interface NextAttempt {
  /** Undefined once all are used. */
  name: string | undefined;
  dueAt: number;
  /** Why the last attempt has not done these steps. */
  failure: string | undefined;
}

/** An attempt that was refused is no part of the chain, and one that was deleted is only that. */
export async function findNextAttempt(
  { caches, kube }: Pick<DrDeps, 'caches' | 'kube'>,
  run: DRPlanExecution,
  steps: readonly Step[],
): Promise<NextAttempt> {
  const { namespace } = run.metadata;
  const names = listCatchUpNames(run);
  const parts = new Set(run.status?.continues?.parts.map(({ name }) => name));
  const used = names.findLastIndex(
    (name) => parts.has(name) || caches.executions.get(namespace, name) !== undefined,
  );
  const name = names[used];
  const isOutside = name !== undefined && name !== run.metadata.name && !parts.has(name);
  const refused = isOutside ? await readLiveExecution(kube, namespace, name) : undefined;
  const tried = steps.find(wasTried);
  const failure =
    refused === undefined
      ? tried && `execution "${run.metadata.name}" has not done ${tried.path}: ${tried.status.message}`
      : `execution "${name}" did not start: ${refused.status?.message}`;
  const endedAt = Date.parse((refused ?? run).status?.completionTime ?? '') || 0;
  const dueAt = failure === undefined ? 0 : endedAt + FIRST_RETRY_MS * RETRY_FACTOR ** used;
  return { name: names[used + 1], dueAt, failure };
}

/**
 * It finishes what the requester of the run was authorized for, as the same account. It has no consent to anything
 * destructive, so the run leaves out whatever turns out to be.
 */
export function buildCatchUp(run: DRPlanExecution, name: string, steps: readonly Step[]): DRPlanExecution {
  const { accept: _, ...spec } = buildContinuationSpec(run);
  const account = run.metadata.annotations?.[ANNOTATIONS.authorizedAs];
  return {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name,
      namespace: run.metadata.namespace,
      labels: { [LABELS.plan]: labelValue(spec.planRef) },
      annotations: {
        [ANNOTATIONS.requestedBy]: CATCH_UP_USER,
        ...(account !== undefined && { [ANNOTATIONS.authorizedAs]: account }),
      },
    },
    // The stamp covers the spec as it is stored, without undefined fields.
    spec: JSON.parse(
      JSON.stringify({
        ...spec,
        repeatActions: steps.map(({ position }) => position),
        startDeadlineSeconds: START_DEADLINE_SECONDS,
        reason: 'the target of these steps answers again, and the new site is ready',
      }),
    ) as DRPlanExecution['spec'],
  };
}

/** Makes the checks of admission, which the bridge's own requests bypass, so that a refusal leaves no execution. */
export async function findRefusal(
  deps: HolderDeps & Pick<DrDeps, 'cluster' | 'snapshots'>,
  execution: DRPlanExecution,
): Promise<string | undefined> {
  const { caches, cluster } = deps;
  const { metadata, spec } = execution;
  const plan: DRPlan | undefined = caches.plans.get(metadata.namespace, spec.planRef);
  if (plan === undefined) return `plan "${spec.planRef}" has been deleted`;
  try {
    throwIfRejected((await reviewOppositeRuns(deps, execution, plan, false)).refusal);
    const source = await findContinuedWork(deps, execution, plan);
    const nested = await readNestedRuns(deps, source.predecessor);
    const request = { ...source, spec, cluster, nested, definitions: caches };
    compileContinuation({ ...request, requester: CATCH_UP_USER, isAutomatic: true });
    return undefined;
  } catch (error) {
    if (error instanceof StartRejectedError) return error.refusal.message;
    throw error;
  }
}

/** The execution of another bridge, or of this one before a crash, counts as success. */
export async function createCatchUp(
  { caches, kube, sealer }: Pick<DrDeps, 'caches' | 'kube' | 'sealer'>,
  execution: DRPlanExecution,
): Promise<void> {
  const { managedFields: _, ...metadata } = execution.metadata;
  const stamped = addAdmissionStamp(sealer, { ...execution, metadata });
  const created = await kube.create<CachedExecution>(stamped).catch(ignoring(isAlreadyExists));
  if (created !== undefined) caches.executions.learn(created);
}
