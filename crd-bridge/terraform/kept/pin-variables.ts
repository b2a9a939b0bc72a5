/** Decides a run's variables and its part in a recovery, when it leaves the queue (T14.5). */
import { listOwnVariables, resolveKeptVariables } from '../../../api/terraform/kept-variables.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { readRunOrigin } from '../activities/create-run.js';
import type { IacServer } from '../server.js';
import { isEmergencyRun } from '../status/run-properties.js';
import type { CachedRun, IacDeps } from '../types.js';
import { readKeptVariables } from './kept-variables.js';
import { pinDestroyGuard } from './pin-destroy-guard.js';
import { findRecovery } from './recovery.js';

export async function pinVariables(
  deps: IacDeps,
  server: IacServer,
  { pin, run, workspace }: { pin: RunPin; run: CachedRun; workspace: Workspace },
): Promise<RunPin> {
  const { spec } = run;
  const lost = await findLostRun(server, run, workspace);
  const own = spec.variables ?? (lost === undefined ? [] : listOwnVariables(lost));
  const recovery = lost === undefined ? await findRecovery(deps, run) : lost.recovery;
  const kept = await readKeptVariables(deps, server, workspace);
  const { inherited, uses } = resolveKeptVariables(kept, {
    variables: own,
    recovery,
    isPullRequest: spec.vcs?.pullRequest !== undefined,
  });
  const variables = [...inherited, ...own];
  const specs = pin.specs && {
    ...pin.specs,
    run: variables.length === 0 ? spec : { ...spec, variables },
    kept: uses,
    recovery,
    ...(isEmergencyRun(run) && { isEmergency: true }),
  };
  return pinDestroyGuard(deps, server, { pin: { ...pin, specs }, run, kept });
}

/** A user's reconcile run takes the place of the one that Drover created, unless it asks for something else. */
async function findLostRun(
  server: IacServer,
  run: CachedRun,
  { metadata }: Workspace,
): Promise<PinnedSpecs | undefined> {
  const { reconcile, variables, isDestroy = false } = run.spec;
  if (reconcile !== true || variables !== undefined || readRunOrigin(run) !== undefined) return undefined;
  const { held } = await server.slot(metadata.uid ?? '');
  const pin = held?.kind === 'recovery' ? await server.pinOf(held.holder) : undefined;
  return pin?.isDestroy === isDestroy ? pin.specs : undefined;
}
