/** The line of a revert's confirmation that lists the objects which it would delete. */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { skipsAll } from '../../../../api/plan/effects/skip-all.js';
import { listCreatedObjects } from '../../../../api/plan/read-back/revert-preview.js';
import { withoutFinally } from '../../../../api/plan/progress.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { resolveRevertChoices } from '../../../../api/plan/undo/revert-choices.js';
import type { KubeClient } from '../../../../kube/client.js';
import { keyFor } from '../resources.js';

const MAX_NAMED_DELETIONS = 20;

export async function describeDeletions(
  kube: KubeClient,
  spec: DRPlanExecutionSpec,
  targets: readonly DRPlanExecution[],
): Promise<(readonly [string, string])[]> {
  const created: string[] = [];
  for (const target of skipsAll(spec.skipActions) ? [] : targets) {
    const { skip } = resolveRevertChoices(spec, target.status?.stageStatuses ?? []).choices;
    created.push(...(await listWithNested(kube, target, skip)));
  }
  return created.length === 0 ? [] : [['deletes', formatTruncatedList(created, MAX_NAMED_DELETIONS)]];
}

async function listWithNested(
  kube: KubeClient,
  { metadata: { namespace = 'default' }, status = {} }: DRPlanExecution,
  skip: readonly string[] = [],
): Promise<string[]> {
  const left = [...(status.undone ?? []), ...skip];
  const names = listPlacedActions(withoutFinally(status.stageStatuses ?? [])).flatMap(
    ({ position, status: { outputs } }) =>
      left.includes(position) ? [] : (outputs?.planExecutionRef?.name ?? []),
  );
  const nested = await Promise.all(
    names.map(async (name) => {
      const run = await kube.get<DRPlanExecution>(keyFor('DRPlanExecution', namespace, name));
      return run === undefined ? [] : listWithNested(kube, run);
    }),
  );
  return [...listCreatedObjects(status, skip), ...nested.flat()];
}
