/** After a takeover without the journal, a plan may have runs at both sites. They are named, never merged (S10.13). */
import { describeKey } from '../../kube/object.js';
import type { DRPlan, DRPlanStatus } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { listObjects } from './restore-definitions.js';
import type { Survey } from './survey.js';

export interface RunsAtBothSites {
  /** `namespace/name` */
  plan: string;
  here: string[];
  /** The old site's runs that were open or in effect when this site ran the plan. */
  there: string[];
}

/** The plan's runs and drills since that time. A start time is rounded down to a second. */
export const listRunsSince = (
  { executionHistory = [], drillHistory = [] }: DRPlanStatus = {},
  time: string,
): string[] =>
  [...executionHistory, ...drillHistory]
    .filter(({ startTime }) => startTime === undefined || Date.parse(startTime) > Date.parse(time) - 1000)
    .map(({ name }) => name);

export async function findRunsAtBothSites(
  kube: KubeClient,
  { plans, interrupted }: Survey,
  since: string,
): Promise<RunsAtBothSites[]> {
  const present = await listObjects<DRPlan>(kube, ['DRPlan']);
  return plans.flatMap(({ metadata, status }) => {
    const { namespace, name } = metadata;
    const here = listRunsSince(present.get(describeKey({ kind: 'DRPlan', namespace, name }))?.status, since);
    const open = interrupted.filter(
      (run) => run.metadata.namespace === namespace && run.spec.planRef === name,
    );
    const there = new Set([
      ...open.map((run) => run.metadata.name),
      ...(status?.executedBy === undefined ? [] : [status.executedBy.name]),
      ...listRunsSince(status, since),
    ]);
    return here.length === 0 || there.size === 0
      ? []
      : [{ plan: `${namespace}/${name}`, here, there: [...there] }];
  });
}
