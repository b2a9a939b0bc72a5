import { accountUser } from '../../../api/core/service-account.js';
import { isObject } from '../../../api/core/json.js';
import { needsOverrideTarget } from '../../../api/plan/actions/override-effect.js';
import type { OverrideSources } from '../../../api/plan/actions/override-effect.js';
import type { Problem } from '../../../api/core/problem.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { checkOverridePaths, listPlanOverrides } from '../../../api/plan/validate/index.js';
import type { WrittenOverride } from '../../../api/plan/validate/index.js';
import { readOverrideSources } from '../../../activities/plan/actions/clusternet/override-sources.js';
import { overrideSourceKey } from '../../../api/plan/validate/override-paths.js';
import { resolvePlanServiceAccount } from '../start/account.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import type { DrDeps } from '../types.js';

/** Time budget for all reads of one review. Warnings that would take longer are omitted. */
const BUDGET_MS = 500;
/** Maximum number of feeds to look up in one review. */
const MAX_FEEDS = 20;

/**
 * Returns warnings for JSON patches whose path does not exist in the currently deployed object. It never rejects and
 * never takes long: anything that cannot be read in time is checked when the action runs. It reads as the plan's
 * service account, which the requester must be allowed to use, so it reveals nothing that they could not learn by
 * running the plan.
 */
export async function findOverrideWarnings(
  {
    kube,
    caches,
    settings,
    log,
  }: Pick<DrDeps, 'kube' | 'caches' | 'log'> & {
    settings: Pick<DrDeps['settings'], 'defaultServiceAccount' | 'controllerIdentity'>;
  },
  plan: DRPlan,
  execution?: DRPlanExecution,
): Promise<Problem[]> {
  const controller = new AbortController();
  const timer = setTimeout(() => {
    controller.abort();
  }, BUDGET_MS);
  try {
    const written = listPlanOverrides(plan, (at, name) => caches.workflows.get(at, name), execution);
    const wanted = new Map(
      written
        .filter(
          ({ spec }) => isObject(spec.feed) && spec.feed.kind !== 'HelmChart' && needsOverrideTarget(spec),
        )
        .map((override) => [overrideSourceKey(override), override]),
    );
    if (wanted.size === 0) return [];
    const { name, namespace = 'default' } = plan.metadata;
    const account = resolvePlanServiceAccount({ name, spec: plan.spec }, settings);
    const user = account === undefined ? undefined : accountUser(namespace, account);
    const client = user === undefined ? kube : kube.as({ user });
    const found = new Map<string, OverrideSources>();
    const read = async ([key, { kind, namespace: at, spec }]: [string, WrittenOverride]): Promise<void> => {
      const feed = spec.feed as Record<string, unknown>;
      const query = { kind, namespace: at, feed, target: true };
      const sources = await readOverrideSources(client, query, { signal: controller.signal });
      if (!controller.signal.aborted) found.set(key, sources);
    };
    // The signal aborts a request that is waiting for its response, but not every step that precedes the request.
    const timedOut = new Promise((resolve) => {
      controller.signal.addEventListener('abort', resolve, { once: true });
    });
    await Promise.race([Promise.allSettled([...wanted].slice(0, MAX_FEEDS).map(read)), timedOut]);
    return checkOverridePaths(written, (override) => found.get(overrideSourceKey(override)));
  } catch (error) {
    if (!(error instanceof StartRejectedError))
      log.debug({ err: error }, 'could not check the targets of overrides');
    return [];
  } finally {
    clearTimeout(timer);
    controller.abort();
  }
}
