/**
 * Stops the runs that have lost their plan (O2.7). The write that moves the lock also marks the old run in the plan's
 * history. Everything here follows from that mark and can be repeated, so a crash cannot leave two runs acting.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import { STOP_GRACE_MS } from '../../../api/plan/outage.js';
import { isOpenRun, type RunLink } from '../../../api/plan/runs/links.js';
import { listFamily } from '../../../api/plan/runs/relations.js';
import type { DRPlan, DRPlanExecution, ExecutionRecord, Intervention } from '../../../api/plan/types.js';
import { refOf } from '../../core/object-ref.js';
import { UNVERIFIED_USER } from '../../core/admission/requests.js';
import { recordProgressEvents } from '../status/failure-events.js';
import { withInterventions } from '../steering/projection.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { shareAbandonedActions, withAbandonedActions } from './abandoned.js';

const POLL_MS = 50;
/** A nested run that was being created is found at the next check. */
const RECHECK_MS = 2_000;

type Named = NonNullable<ExecutionRecord['preemptedBy']>;

interface Handover {
  namespace: string;
  from: Named;
  to: Named;
}

export interface PreemptionStopper {
  /** For the new run, before it starts. Gives the old run a moment to end, so that on healthy targets they do not overlap. */
  takeOver: (execution: CachedExecution) => Promise<void>;
  /** The same for runs of other plans, which keep their locks until they have ended. */
  displace: (execution: CachedExecution, others: readonly RunLink[]) => Promise<void>;
  /** @returns the requeue delay in milliseconds, or undefined for no requeue */
  reconcile: (plan: DRPlan) => Promise<number | undefined>;
}

const listHandovers = ({ metadata: { namespace = 'default' }, status }: DRPlan): Handover[] =>
  (status?.executionHistory ?? []).flatMap(({ name, uid = '', preemptedBy: to }) =>
    to === undefined ? [] : [{ namespace, from: { name, uid }, to }],
  );

export function createPreemptionStopper(deps: DrDeps): PreemptionStopper {
  const { graph, plans } = deps.caches;
  /** Each signal adds to the run's history, so a process sends it once. */
  const signalled = new Set<string>();
  const listOpenParts = ({ namespace, from }: Handover): CachedExecution[] =>
    listFamily(graph, namespace, [from]).filter(isOpenRun);
  const isOpen = (handover: Handover): boolean => listOpenParts(handover).length > 0;

  async function stop(handover: Handover): Promise<void> {
    const parts = listOpenParts(handover);
    const fresh = parts.filter(({ metadata }) => !signalled.has(metadata.uid ?? ''));
    if (fresh.length === 0 && signalled.has(handover.from.uid)) return;
    const audit = await recordOnNewRun(deps, handover);
    const marked = await Promise.all(fresh.map((part) => recordOnOldRun(deps, part, handover.to, audit)));
    // The old execution may have been deleted while its run goes on.
    const names = new Map(
      [handover.from, ...fresh.map(({ metadata }) => metadata)].map(({ uid = '', name }) => [uid, name]),
    );
    const sent = await Promise.all(
      [...names].map(async ([uid, name]) => ((await signal(deps, { name, uid }, handover)) ? [uid] : [])),
    );
    for (const part of marked) if (part !== undefined) await shareAbandonedActions(deps, part);
    for (const uid of sent.flat()) signalled.add(uid);
  }

  async function stopAndWait(handover: Handover, graceMs: number): Promise<void> {
    await stop(handover);
    const until = Date.now() + graceMs;
    while (isOpen(handover) && Date.now() < until) await sleep(POLL_MS);
    // The cache may have lacked a nested run.
    await stop(handover);
  }

  return {
    async takeOver({ metadata, spec }) {
      const plan = plans.get(metadata.namespace, spec.planRef);
      const handover = plan && listHandovers(plan).find(({ to }) => to.uid === metadata.uid);
      // A nested run follows its parent, which has waited already.
      if (handover !== undefined) await stopAndWait(handover, spec.preempt === true ? STOP_GRACE_MS : 0);
    },
    async displace({ metadata }, others) {
      const { namespace = 'default' } = metadata;
      const toNamed = ({ name, uid = '' }: RunLink): Named => ({ name, uid });
      await Promise.all(
        others.map((other) =>
          stopAndWait({ namespace, from: toNamed(other), to: toNamed(metadata) }, STOP_GRACE_MS),
        ),
      );
    },
    async reconcile(plan) {
      const open = listHandovers(plan).filter(isOpen);
      for (const handover of open) await stop(handover);
      return open.length === 0 ? undefined : RECHECK_MS;
    },
  };
}

/** @returns whether the run was open */
async function signal(
  { cluster, runs, caches }: DrDeps,
  run: Named,
  { namespace, to }: Handover,
): Promise<boolean> {
  const workflowId = runWorkflowId({ cluster, namespace, ...run });
  const request = {
    via: 'Preemption',
    force: true,
    reason: `execution "${to.name}" has taken over`,
    requestedBy: `DRPlanExecution ${namespace}/${to.name}`,
  } as const;
  // A continuation waits for the run to end, and only a forced cancel gives up the targets that do not answer (O2.9).
  if (caches.executions.get(namespace, to.name)?.spec.continueExecutionRef !== undefined)
    await runs.signalCancel(workflowId, request);
  return (await runs.signalCancel(workflowId, { ...request, preempt: true })) === 'accepted';
}

/** @returns the entry for the audit trails of both runs, unless the new execution has been deleted */
async function recordOnNewRun(deps: DrDeps, handover: Handover): Promise<Intervention[]> {
  const { namespace, from, to } = handover;
  const result = await deps.writer.status(deps.caches.executions, { namespace, ...to }, (execution) =>
    // A nested run only takes over the lock of a run that its ancestor has preempted.
    execution.spec.preempt === true && execution.status?.preempted === undefined
      ? withInterventions({ ...execution.status, preempted: from }, [
          buildAuditEntry(deps, execution, handover),
        ])
      : undefined,
  );
  if (result.kind === 'gone') return [];
  const interventions = result.object.status?.interventions?.filter(({ id }) => id === to.uid) ?? [];
  if (result.kind === 'written')
    recordProgressEvents(deps.events, result.object, { before: {}, after: { interventions } });
  return interventions;
}

function buildAuditEntry(
  { kube, settings, isAdmitted }: DrDeps,
  { metadata, spec }: DRPlanExecution,
  { namespace, from, to }: Handover,
): Intervention {
  const user =
    settings.answers.verified && isAdmitted(namespace)
      ? metadata.annotations?.[ANNOTATIONS.requestedBy]
      : undefined;
  return {
    id: to.uid,
    verb: 'preempt',
    user: user ?? UNVERIFIED_USER,
    verified: user !== undefined,
    time: new Date(kube.now()).toISOString(),
    reason: spec.reason,
    result: 'Applied',
    message: `execution "${to.name}" took plan "${spec.planRef}" from execution "${from.name}"`,
  };
}

async function recordOnOldRun(
  { caches, events, writer }: DrDeps,
  execution: CachedExecution,
  preemptedBy: Named,
  interventions: Intervention[],
): Promise<CachedExecution | undefined> {
  const result = await writer.status(caches.executions, refOf(execution), ({ metadata, spec, status }) =>
    status?.preemptedBy !== undefined || isTerminalExecution(status?.phase)
      ? undefined
      : withAbandonedActions(withInterventions({ ...status, preemptedBy }, interventions), {
          name: metadata.name,
          operation: spec.operationType,
        }),
  );
  if (result.kind === 'written')
    recordProgressEvents(events, result.object, { before: {}, after: { interventions } });
  return result.kind === 'gone' ? undefined : result.object;
}
