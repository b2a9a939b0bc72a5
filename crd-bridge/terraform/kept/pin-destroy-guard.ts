/** Decides what the runner does about destroys that a Terraform action neither causes nor names (T14.10). */
import {
  listEarlierValues,
  listOwnVariables,
  variableIdOf,
  type KeptVariable,
} from '../../../api/terraform/kept-variables.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { DestroyGuard } from '../../../api/terraform/plans/destroy-guard.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import { readRunOrigin } from '../activities/create-run.js';
import { canAutoApply } from '../activities/pin-summary.js';
import type { IacServer } from '../server.js';
import type { CachedRun, IacDeps } from '../types.js';

/** @param pin has the run's variables and its part in a recovery */
export async function pinDestroyGuard(
  deps: Pick<IacDeps, 'runIndex'>,
  server: IacServer,
  { pin, run, kept }: { pin: RunPin; run: CachedRun; kept: readonly KeptVariable[] },
): Promise<RunPin> {
  const { specs } = pin;
  const { destroys, plan = '' } = specs?.recovery ?? {};
  if (specs === undefined || destroys === undefined) return pin;
  const onUnaccepted = chooseReaction(pin, specs);
  if (onUnaccepted === 'Approve' && !pin.isDestroy) return pin;
  const ended = (specs.kept ?? []).filter(({ use }) => use === 'Undone');
  const variables = [...new Set([...listOwnVariables(specs), ...ended].map(variableIdOf))];
  const last = findLastApply(deps.runIndex.of(pin.namespace, pin.workspaceName));
  const lastPin = last && (await server.pinOf(last.metadata.uid ?? ''));
  const lastApply = lastPin?.workspace === pin.workspace ? lastPin.specs : undefined;
  const earlierValues = pin.isDestroy ? [] : listEarlierValues(variables, { specs, lastApply, kept, plan });
  const isLastApply = destroys.unlisted?.run !== undefined && destroys.unlisted.run === last?.metadata.uid;
  const destroyGuard: DestroyGuard = {
    ...destroys,
    unlisted: destroys.unlisted && (isLastApply ? destroys.unlisted : {}),
    onUnaccepted,
    limit: specs.workspace.maxAutoDestroy,
    variables,
    earlierSets: earlierValues.length,
    hasNewRemoteData: hasNewRemoteData(deps, run, specs),
  };
  return { ...pin, options: { ...pin.options, destroyGuard }, specs: { ...specs, earlierValues } };
}

function chooseReaction(pin: RunPin, specs: PinnedSpecs): DestroyGuard['onUnaccepted'] {
  const { autoApply, maxAutoDestroy } = specs.workspace;
  if (pin.type !== 'plan_and_apply') return autoApply === true ? 'Report' : 'Approve';
  if (!canAutoApply(pin)) return 'Approve';
  if (pin.isDestroy) return 'Refuse';
  // A rollback that failed here would leave its action in effect.
  if (specs.isEmergency === true || specs.recovery?.role === 'undo') return 'LeaveOut';
  // A plan above that limit waits for a user.
  return maxAutoDestroy === undefined ? 'Refuse' : 'Approve';
}

/** The newest run that has started an apply. */
const findLastApply = (runs: readonly CachedRun[]): CachedRun | undefined =>
  runs
    .filter(({ status }) => status?.phase === 'applied' || APPLY_STAGES.has(status?.stage))
    .toSorted((one, other) => endOf(one).localeCompare(endOf(other)))
    .at(-1);

const APPLY_STAGES: ReadonlySet<unknown> = new Set(['applying', 'saving_state', 'post_apply_run_tasks']);

/** A run that has released the slot is the newest, also if the cache does not show its end yet. */
const endOf = ({ status }: CachedRun): string => status?.completionTime ?? '9999';

function hasNewRemoteData(deps: Pick<IacDeps, 'runIndex'>, run: CachedRun, specs: PinnedSpecs): boolean {
  const rootOf = (one: CachedRun): string | undefined => {
    const origin = readRunOrigin(one);
    return origin?.kind === 'action'
      ? `${one.metadata.namespace}/${origin.root ?? origin.execution}`
      : undefined;
  };
  const root = rootOf(run);
  return (
    root !== undefined &&
    specs.remoteData
      .flatMap(({ namespace, name }) => deps.runIndex.of(namespace, name))
      .some((one) => rootOf(one) === root && findLastApply([one]) !== undefined)
  );
}
