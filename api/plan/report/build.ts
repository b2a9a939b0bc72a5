/** Builds the report of a run (O7.2). The same source gives the same report, so replicas sign the same bytes. */
import { ANNOTATIONS } from '../../core/group.js';
import { findCriticalPath } from '../critical-path.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../types.js';
import { buildExecutionView } from '../view-model.js';
import { REPORT_DOCUMENT_TYPE } from './document.js';
import type { ReportedDrill, ReportedExecution, ReportedSegment, RunReport } from './document.js';
import { REPORT_STORED } from './names.js';
import { listEffectiveParameters, listRequestedParameters } from './parameters.js';
import { redactReport } from './redact.js';
import { withNestedReports, type NestedRun } from './nested.js';
import type { ViewProblem } from '../../core/view/model.js';
import { listPlacedActions } from '../undo/placed-actions.js';

export interface ReportSource {
  execution: DRPlanExecution;
  /** What the run executed, or why that is unknown. */
  snapshot: Snapshot | { missing: string };
  nested?: (NestedRun & Pick<ReportSource, 'snapshot'>)[] | undefined;
  /** Whether admission guards the annotations that name users. */
  trustsStamps: boolean;
  /** Absent for an unsigned report. */
  origin?: { keyId: string; cluster: string };
  /** Unix milliseconds. It matters only for a run that has not ended. */
  now: number;
}

export function buildRunReport(source: ReportSource, { withMessages = true } = {}): RunReport {
  const own = { ...source, report: describeRun(source, withMessages) };
  const nested = (source.nested ?? []).map((run) => ({
    ...run,
    report: describeRun({ ...source, ...run }, withMessages),
  }));
  const values = [own, ...nested].flatMap(({ execution: { spec, status }, report }) => [
    ...[...listRequestedParameters(spec), ...report.parameters].map(
      ({ name, value }) => [name, value] as const,
    ),
    ...(status?.interventions ?? []).flatMap(({ params = {} }) => Object.entries(params)),
  ]);
  return redactReport(withNestedReports(own.report, source.execution, nested), values);
}

function describeRun(source: ReportSource, withMessages: boolean): RunReport {
  const { execution, snapshot, trustsStamps } = source;
  // A report does not describe its own delivery.
  const conditions = execution.status?.conditions?.filter(({ type }) => type !== REPORT_STORED);
  const status = { ...execution.status, conditions };
  const view = buildExecutionView({ ...execution, status }, { trustsStamps });
  const { phase, lead, tone, reason, message, steps, audit } = view;
  const problems = [...view.problems, ...listApprovalsOfRequesters(status)];
  const { startTime, completionTime, objectives, preflight } = status;
  const asOf = completionTime === undefined ? new Date(source.now).toISOString() : undefined;
  const requested = listRequestedParameters(execution.spec);
  const { findings: _, ...counts } = preflight ?? { findings: [] };
  return {
    type: REPORT_DOCUMENT_TYPE,
    keyId: source.origin?.keyId,
    execution: describeExecution(source),
    result: { phase, lead, tone, reason, message, startTime, completionTime, asOf },
    objectives: { rto: objectives?.rto, rpo: objectives?.rpo },
    criticalPath: listCriticalSegments(status, completionTime ?? asOf),
    drill: describeDrill(status, snapshot),
    preflight: 'actions' in counts ? counts : undefined,
    problems: withMessages ? problems : problems.map((problem) => ({ ...problem, message: '' })),
    parameters: 'missing' in snapshot ? requested : listEffectiveParameters(snapshot, execution),
    steps: withMessages ? steps : steps.map((step) => ({ ...step, message: undefined })),
    audit,
    omitted: listOmissions(source, withMessages),
  };
}

/** `excludeRequester` bars only the newest requester, because a team of two would otherwise have no approver left. */
const listApprovalsOfRequesters = ({ continues, stageStatuses = [] }: DRPlanExecutionStatus): ViewProblem[] =>
  listPlacedActions(stageStatuses).flatMap(({ name, position, status }) => {
    const { excludeRequester = false, answers = [] } = status.outputs?.approval ?? {};
    return (excludeRequester ? (continues?.parts ?? []) : [])
      .filter(({ requestedBy }) =>
        answers.some(({ user, decision }) => user === requestedBy && decision === 'Approve'),
      )
      .map((part) => ({
        subject: `Approval "${name}"`,
        step: position,
        tone: 'warning' as const,
        message: `it was given by ${part.requestedBy}, who had requested execution "${part.name}" of this recovery`,
      }));
  });

function describeExecution({ execution, trustsStamps, origin }: ReportSource): ReportedExecution {
  const { metadata, spec, status } = execution;
  const user = metadata.annotations?.[ANNOTATIONS.requestedBy];
  return {
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    uid: metadata.uid ?? '',
    cluster: origin?.cluster,
    plan: spec.planRef,
    operation: spec.operationType,
    revertOf: spec.revertExecutionRef,
    continues: status?.continues?.parts,
    mode: spec.mode,
    runMode: spec.runMode ?? 'Planned',
    requester: user === undefined ? undefined : { user, verified: trustsStamps },
    accepted: spec.accept,
    reason: spec.reason,
    creationTime: metadata.creationTimestamp,
    snapshotDigest: status?.snapshotRef?.digest,
  };
}

/** The path covers the recovery time if there is one, and otherwise the whole run. */
function listCriticalSegments(status: DRPlanExecutionStatus, runEnd: string | undefined): ReportedSegment[] {
  const rto = status.objectives?.rto;
  const start = Date.parse(rto?.startTime ?? status.startTime ?? '');
  // The hold and the clean-up of a drill are no part of a recovery.
  const isFinishedDrill = status.drillCoverage !== undefined && status.completionTime !== undefined;
  const stageEnds = (status.stageStatuses ?? []).flatMap(
    ({ completionTime }) => Date.parse(completionTime ?? '') || [],
  );
  const lastEnd = isFinishedDrill ? Math.max(...stageEnds) : Date.parse(runEnd ?? '');
  const end = rto?.recoveredAt === undefined ? lastEnd : Date.parse(rto.recoveredAt);
  return findCriticalPath(status.stageStatuses ?? [], { start, end }).map((segment) => ({
    step: segment.at,
    start: new Date(segment.start).toISOString(),
    end: new Date(segment.end).toISOString(),
  }));
}

function describeDrill(
  { drillCoverage, conditions }: DRPlanExecutionStatus,
  snapshot: ReportSource['snapshot'],
): ReportedDrill | undefined {
  if (drillCoverage === undefined) return undefined;
  const cleanedUp = conditions?.find(({ type, status }) => type === 'CleanedUp' && status !== 'Unknown');
  return {
    coverage: drillCoverage,
    fence: 'missing' in snapshot ? undefined : snapshot.plan.spec.drill?.fence,
    cleanUp: cleanedUp && {
      isComplete: cleanedUp.status === 'True',
      reason: cleanedUp.reason,
      message: cleanedUp.message,
    },
  };
}

function listOmissions({ execution: { status }, snapshot }: ReportSource, withMessages: boolean): string[] {
  const unlisted = status?.preflight?.omitted ?? 0;
  return [
    ...('missing' in snapshot
      ? [`Only the parameters that the execution sets are listed: ${snapshot.missing}.`]
      : []),
    ...(status?.omitted === undefined
      ? []
      : [`The execution's status was reduced to fit its size limit: ${status.omitted}.`]),
    ...(status?.continues === undefined
      ? []
      : ['The requests that steered the earlier executions of this recovery are in their own reports.']),
    ...(unlisted > 0 ? [`${unlisted} further findings of the preflight are not listed.`] : []),
    ...(withMessages
      ? []
      : ['The messages of steps are omitted, because the report would be too large to store.']),
  ];
}
