import { isObject } from '../../../../api/core/json.js';
import { errorsOf } from '../../../../api/core/problem.js';
import { needsOverrideTarget } from '../../../../api/plan/actions/override-effect.js';
import type { OverrideSources } from '../../../../api/plan/actions/override-effect.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { validatePlan, listPlanOverrides } from '../../../../api/plan/validate/index.js';
import type { WorkflowLookup, WrittenOverride } from '../../../../api/plan/validate/index.js';
import { overrideSourceKey } from '../../../../api/plan/validate/override-paths.js';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { readOverrideSources } from '../../../../activities/plan/actions/clusternet/override-sources.js';
import type { OverrideSourceLookup } from './override-sources.js';

/** Maximum number of feeds that one command reads. */
const MAX_FEEDS = 200;
const FEED_TIMEOUT_MS = 10_000;

/** Reads from the cluster the feeds of the overrides that the plans write. */
export async function findOverrideSources(
  kube: KubeClient,
  plans: readonly DRPlan[],
  workflow: WorkflowLookup,
): Promise<OverrideSourceLookup> {
  const wanted = new Map<string, WrittenOverride>();
  for (const plan of plans) {
    if (errorsOf(validatePlan(plan, workflow)).length > 0) continue;
    for (const override of listPlanOverrides(plan, workflow)) {
      const { feed } = override.spec;
      const matters = isObject(feed) && feed.kind !== 'HelmChart' && needsOverrideTarget(override.spec);
      if (matters) wanted.set(overrideSourceKey(override), override);
    }
  }
  const found = new Map<string, OverrideSources>();
  for (const [key, { kind, namespace, spec }] of [...wanted].slice(0, MAX_FEEDS)) {
    const query = { kind, namespace, feed: spec.feed as Record<string, unknown>, target: true };
    const signal = AbortSignal.timeout(FEED_TIMEOUT_MS);
    // A user who can read plans may not be allowed to read this. The override is validated again when the action runs.
    const read = await readOverrideSources(kube, query, { signal }).catch((error: unknown) => {
      if (signal.aborted || error instanceof KubeError) return undefined;
      throw error;
    });
    if (read !== undefined) found.set(key, read);
  }
  return (override) => found.get(overrideSourceKey(override));
}
