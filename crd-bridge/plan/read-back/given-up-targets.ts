/** Finds out whether the targets that a run went on without answer again, so that its revert stops no live site (S14.7). */
import { formatRisk, type Risk } from '../../../api/plan/consent.js';
import { describeTarget } from '../../../api/plan/outage.js';
import type { WritingAction } from '../../../api/plan/read-back/types.js';
import { findNewestNested, followChain } from '../../../api/plan/runs/relations.js';
import {
  hasFailedUnanswered,
  listPassedUnanswered,
  metDeadBackend,
} from '../../../api/plan/runs/unanswered-steps.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { readLiveExecution } from '../executions.js';
import { probeTargets, type ReadBackDeps } from './request.js';

const LIMIT_MS = 10_000;

type GivenUp = PlacedAction & { execution: DRPlanExecution };

/** A target that answers is listed without a refusal, so that a user who has accepted its silence gets no error. */
export async function listSilentTargets(
  deps: ReadBackDeps,
  run: DRPlanExecution,
  occasion: string,
): Promise<Risk[]> {
  const givenUp = await listGivenUp(deps, run, false);
  if (givenUp.length === 0) return [];
  const probes = givenUp.map(({ execution, position, name }): WritingAction => ({
    execution: execution.metadata.name,
    at: position,
    name,
    isProbe: true,
  }));
  const subjects = [...new Set(givenUp.map(({ execution }) => execution))].map((execution) => ({
    execution,
  }));
  const { listed } = await probeTargets(deps, { subjects, occasion, limitMs: LIMIT_MS }, probes);
  return givenUp.map(({ execution, position, path, name, status }) => {
    const { unreachable } = status;
    // A gateway may answer a probe itself.
    const silence = metDeadBackend(status)
      ? { detail: 'only the step itself reaches what is behind its gateway, so catch up on it first' }
      : listed.find((one) => one.execution === execution.metadata.name && one.at === position);
    const target = unreachable === undefined ? `the target of action "${name}"` : describeTarget(unreachable);
    return {
      entry: formatRisk('TargetGivenUp', unreachable?.name ?? `${execution.spec.planRef}/${path}`),
      refusal:
        silence &&
        `the run went on without ${target}, which is not known to be back (${silence.detail ?? ''}), so the revert could stop the only live site`,
    };
  });
}

/**
 * A catch-up replaces the status of a tolerated step, so a target that has answered since is not listed.
 *
 * @param isTolerated whether the parent went past the failure of this run
 */
async function listGivenUp(
  deps: ReadBackDeps,
  execution: DRPlanExecution,
  isTolerated: boolean,
): Promise<GivenUp[]> {
  const { metadata, spec, status: { stageStatuses = [] } = {} } = execution;
  const { graph } = deps.caches;
  const passed = new Set(listPassedUnanswered(stageStatuses, spec.runMode));
  const actions = listPlacedActions(stageStatuses).filter(
    ({ type, status }) =>
      type !== 'Notify' && (passed.has(status) || (isTolerated && hasFailedUnanswered(status))),
  );
  const givenUp: GivenUp[] = [];
  for (const action of actions) {
    const first = action.type === 'Plan' ? findNewestNested(graph, execution, action.position) : undefined;
    const name = first && followChain(graph, first).last.metadata.name;
    const nested =
      name === undefined ? undefined : await readLiveExecution(deps.kube, metadata.namespace, name);
    const inner = nested === undefined ? [] : await listGivenUp(deps, nested, true);
    const hasCaughtUp = nested?.status?.phase === 'Succeeded';
    givenUp.push(...(inner.length > 0 || hasCaughtUp ? inner : [{ ...action, execution }]));
  }
  return givenUp;
}
