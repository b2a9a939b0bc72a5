/** What `drover ready` adds for a plan of an application: the gaps, and the lines for Git that close them (S19.3). */
import { setTimeout as sleep } from 'node:timers/promises';
import { findOwningApplication } from '../../../../api/plan/application/moves.js';
import type { DRApplication, SiteGap } from '../../../../api/plan/application/schema.js';
import { formatGitLines } from '../../../../api/plan/gitops.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { applicationKeyOf } from '../../../../api/plan/workloads.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { printable } from '../../../../api/core/text.js';

const POLL_MS = 300;
/** A survey gives a silent site half of this. */
const SURVEY_MS = 60_000;

/** @param options.isFresh waits for the survey that the plan's last evaluation has caused */
export async function readGaps(
  { kube, namespace }: ClusterConnection,
  plan: DRPlan,
  { isFresh }: { isFresh: boolean },
): Promise<SiteGap[]> {
  const name = findOwningApplication(plan);
  if (name === undefined) return [];
  const checkedAt = Date.parse(plan.status?.readiness?.evaluatedAt ?? '') || 0;
  for (const until = Date.now() + (isFresh ? SURVEY_MS : 0); ; await sleep(POLL_MS)) {
    const found = await kube
      .get<DRApplication>(applicationKeyOf(namespace, name))
      .catch(ignoring(isForbidden));
    const { surveyedAt = '', move, gaps = [] } = found?.status ?? {};
    const isDue = found !== undefined && move?.running !== true && !(Date.parse(surveyedAt) >= checkedAt);
    if (!isDue || Date.now() >= until) return gaps;
  }
}

export function describeGaps(gaps: readonly SiteGap[]): string[] {
  if (gaps.length === 0) return [];
  const rows = gaps.map(({ reason, message }) => [reason, message].map(oneLine));
  return [
    '',
    ...renderTextTable(['GAP', 'MESSAGE'], rows).map((line) => `  ${line}`),
    ...formatGitLines(gaps).map(printable),
  ];
}
