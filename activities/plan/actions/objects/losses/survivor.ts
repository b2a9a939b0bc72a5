/** Keeps a step that was written for the site before a takeover from stopping the one that has survived (S10.15). */
import { mergePatch } from '../../../../../api/core/documents/json-patch.js';
import { canonicalJson, getOwn } from '../../../../../api/core/json.js';
import type { Refusal } from '../../../../../api/core/refusal.js';
import { operationOf } from '../../../../../api/plan/actions/action-defaults.js';
import { listAcceptedRisks } from '../../../../../api/plan/actions/action-scope.js';
import { FENCE_KIND, isPlainStart, isPlainStop } from '../../../../../api/plan/effects/stops.js';
import { changesOwnCluster, formatSurvivorRisk } from '../../../../../api/plan/own-cluster-writes.js';
import { DECISION_NEEDED } from '../../../../../api/plan/reasons/properties.js';
import { renderString } from '../../../../../api/plan/template/render.js';
import type { KubeObject } from '../../../../../kube/object.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { Loss } from './check.js';

type Step = Pick<Attempt, 'task' | 'action' | 'scope'>;

/** @returns what a deletion, a scale-down or a patch by this step would lack, if anything */
export function findSurvivorLoss(step: Step): Loss | undefined {
  const { task, action } = step;
  const { writtenFor, plan } = task.run;
  if (writtenFor === undefined || task.direction !== 'forward' || !changesOwnCluster(action))
    return undefined;
  const entry = formatSurvivorRisk(plan.name, action.name);
  if (listAcceptedRisks(task.run, step).includes(entry)) return undefined;
  const cause = `the action has no target, and was written for cluster ${writtenFor}, where Drover ran before a takeover`;
  return { kind: 'survivor', entry, cause };
}

const mustAsk = ({ task, action }: Step): boolean =>
  task.run.runMode === 'Emergency' && action.emergency?.tolerateFailure !== true;

/** A network policy or a selector may fence the old site, or belong to the start of the new one. */
export function findCutOffLoss(
  step: Step,
  object: KubeObject,
  current: KubeObject | undefined,
): Loss | undefined {
  const loss = findSurvivorLoss(step);
  const differs = (before: unknown, wanted: unknown): boolean =>
    wanted !== undefined && canonicalJson(before ?? null) !== canonicalJson(wanted);
  const mayCutOff =
    object.kind === 'Service'
      ? current !== undefined && differs(getOwn(current.spec, 'selector'), getOwn(object.spec, 'selector'))
      : FENCE_KIND.test(object.kind ?? '') &&
        (current === undefined || differs(current.spec, mergePatch(current.spec, object.spec ?? {})));
  if (loss === undefined || !mayCutOff) return undefined;
  const cause = `it could cut off traffic in this cluster, but ${loss.cause}`;
  return { ...loss, cause, needsDecision: mustAsk(step) };
}

/**
 * Refuses a Delete or a Patch before anything is read, because an object that only the old site has would fail an
 * Emergency run. Whether another write stops something depends on the live object.
 */
export function refuseWriteToSurvivor(
  step: Step,
): (Refusal & { outputs: { unaccepted: string[] } }) | undefined {
  const loss = findSurvivorLoss(step);
  const operation = loss && renderString(operationOf(step.action) ?? '', step.scope);
  if (loss === undefined || (operation !== 'Delete' && operation !== 'Patch')) return undefined;
  const body = { action: step.action, params: step.scope.params };
  if (isPlainStart(body)) return undefined;
  // Another Patch may be a promotion, without which a recovery would send its clients to a site that cannot serve them.
  const isDispensable = operation === 'Delete' || isPlainStop(body);
  return {
    reason: !isDispensable && mustAsk(step) ? DECISION_NEEDED : 'WritesToSurvivor',
    message: `the ${operation} would hit this cluster, but ${loss.cause}`,
    outputs: { unaccepted: [loss.entry] },
  };
}
