/** Lets a drain evict one server of a cluster at a time, so that it never takes a majority (F7.31). */
import { builders, refOf, resourceType } from 'drover/operator';
import type { ReadContext } from 'drover/operator';
import { OBCluster, OBServer } from '../kinds/cluster.js';

export const PodDisruptionBudget = resourceType<{
  spec: {
    minAvailable?: number;
    selector?: { matchLabels?: Record<string, string>; matchExpressions?: object[] };
  };
}>('policy/v1', 'PodDisruptionBudget');

const { task } = builders(OBCluster);

/** `maxUnavailable` needs a controller with a scale subresource, so the budget has to follow the cluster's size. */
async function computeMinAvailable(c: ReadContext<typeof OBCluster>): Promise<number> {
  const wanted = c.spec.topology.reduce((sum, { replica }) => sum + replica, 0);
  return Math.max(wanted, (await c.list(OBServer, { 'ref-obcluster': c.name })).length) - 1;
}

export const createBudget = task('create disruption budget', {
  async run(c) {
    const matchLabels = { 'ref-obcluster': c.name };
    // The API server evicts no Pod that two budgets select.
    const budgets = await c.list(PodDisruptionBudget);
    if (budgets.some(({ spec }) => spec.selector?.matchLabels?.['ref-obcluster'] === c.name)) return;
    await c.ensure(PodDisruptionBudget, {
      metadata: { name: `${c.name}-observers`, labels: matchLabels },
      spec: {
        minAvailable: await computeMinAvailable(c),
        // The Pods of the check Jobs have the cluster's label too.
        selector: { matchLabels, matchExpressions: [{ key: 'ref-observer', operator: 'Exists' }] },
      },
    });
  },
});

/** It runs before servers are added and after they are removed, so the budget is never too loose. */
export const resizeBudget = task('resize disruption budget', {
  async run(c) {
    for (const budget of await c.children(PodDisruptionBudget)) {
      const minAvailable = await computeMinAvailable(c);
      if (budget.spec.minAvailable !== minAvailable)
        await c.patch(PodDisruptionBudget, refOf(budget), { spec: { minAvailable } });
    }
  },
});
