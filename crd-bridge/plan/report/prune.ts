import { LABELS } from '../../../api/core/group.js';
import { labelValue } from '../../../api/plan/naming.js';
import {
  COMPLETED_ANNOTATION,
  DEFAULT_REPORTS_KEPT,
  REVERTS_DRILL_LABEL,
  REPORT_TYPE,
} from '../../../api/plan/report/names.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeMeta } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';

type Report = Pick<DRReport, 'spec'> & { metadata: KubeMeta };

/**
 * Deletes a plan's reports beyond the newest `spec.report.keep` (O7.1). Drills and real runs are counted apart, so
 * neither displaces the other. A plan without `spec.report` keeps all of them.
 *
 * @param undelivered names of reports that are kept regardless, because their upload is still pending
 */
export async function pruneReports(
  kube: Pick<KubeClient, 'list' | 'delete'>,
  { metadata, spec }: DRPlan,
  undelivered: ReadonlySet<string>,
): Promise<void> {
  if (spec.report === undefined) return;
  const selection = {
    namespace: metadata.namespace ?? '',
    labelSelector: `${LABELS.plan}=${labelValue(metadata.name)}`,
  };
  const drills: KubeMeta[] = [];
  const real: KubeMeta[] = [];
  for await (const { items } of listPages<Report>(kube, REPORT_TYPE, selection))
    for (const item of items) (isOfDrill(item) ? drills : real).push(item.metadata);
  for (const reports of [drills, real]) {
    reports.sort((a, b) => completedAt(b) - completedAt(a) || a.name.localeCompare(b.name));
    for (const report of reports.slice(spec.report.keep ?? DEFAULT_REPORTS_KEPT))
      if (!undelivered.has(report.name)) await deleteIfUnchanged(kube, REPORT_TYPE, report);
  }
}

const isOfDrill = ({ metadata, spec }: Report): boolean =>
  spec.runMode === 'Drill' || metadata.labels?.[REVERTS_DRILL_LABEL] === 'true';

const completedAt = ({ annotations, creationTimestamp }: KubeMeta): number =>
  Date.parse(annotations?.[COMPLETED_ANNOTATION] ?? '') || Date.parse(creationTimestamp ?? '');
