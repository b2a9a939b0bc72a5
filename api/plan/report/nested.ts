/** Adds the executions of nested plans to a report (O7.2). */
import { API_VERSION, LABELS } from '../../core/group.js';
import { oldestFirst, failuresFirst } from '../../core/view/parts.js';
import { MAX_NESTING } from '../order/nesting.js';
import { listPartLinks, nestingOf } from '../runs/links.js';
import type { DRPlanExecution } from '../types.js';
import { listPlacedActions } from '../undo/placed-actions.js';
import type { RunReport } from './document.js';

/** The part of a Kubernetes client that finds executions. */
interface Lister {
  list<T>(
    type: { apiVersion: string; kind: string },
    options: { namespace?: string; labelSelector: string },
  ): Promise<{ items: T[] }>;
}

export interface NestedRun {
  execution: DRPlanExecution;
  /** The position of the outermost Plan action that it belongs to. */
  step: string;
}

const listPlanActions = ({ status }: DRPlanExecution): ReturnType<typeof listPlacedActions> =>
  listPlacedActions(status?.stageStatuses ?? []).filter(
    ({ type, status: own }) => type === 'Plan' || own.outputs?.planExecutionRef !== undefined,
  );

/** Finds the executions below a run, including those of retries and of its own undo, parents first. */
export async function findNestedRuns(kube: Lister, parent: DRPlanExecution, depth = 0): Promise<NestedRun[]> {
  if (depth > MAX_NESTING || listPlanActions(parent).length === 0) return [];
  const { namespace } = parent.metadata;
  const uids = listPartLinks(parent).map(({ uid }) => uid);
  const { items } = await kube.list<DRPlanExecution>(
    { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
    { namespace, labelSelector: `${LABELS.execution} in (${uids.join()})` },
  );
  const found: NestedRun[] = [];
  for (const execution of items.toSorted((a, b) =>
    (a.status?.startTime ?? '').localeCompare(b.status?.startTime ?? ''),
  )) {
    const nesting = nestingOf(execution);
    if (nesting === undefined || !uids.includes(nesting.parent.uid)) continue;
    const below = await findNestedRuns(kube, execution, depth + 1);
    found.push(...[{ execution }, ...below].map((one) => ({ execution: one.execution, step: nesting.at })));
  }
  return found;
}

/** Merges the problems and the decisions of nested runs into those of their parent. */
export function withNestedReports(
  report: RunReport,
  parent: DRPlanExecution,
  nested: readonly (NestedRun & { report: RunReport })[],
): RunReport {
  const executions = [parent, ...nested.map(({ execution }) => execution)];
  const named = new Set(
    executions.flatMap(listPlanActions).flatMap(({ status }) => status.outputs?.planExecutionRef?.name ?? []),
  );
  if (nested.length === 0 && named.size === 0) return report;
  const problems = nested.flatMap(({ step, report: own }) =>
    own.problems.map((problem) => ({
      ...problem,
      step,
      subject: `${problem.subject} in nested plan "${own.execution.plan}"`,
    })),
  );
  const audit = nested.flatMap(({ step, report: own }) =>
    own.audit.map((entry) => ({
      ...entry,
      step,
      nested: {
        execution: own.execution.name,
        step: entry.step,
        name: own.steps.find(({ id }) => id === entry.step)?.name,
      },
    })),
  );
  const omitted = [
    ...nested.flatMap(({ report: own }) =>
      own.omitted
        .filter((note) => !report.omitted.includes(note))
        .map((note) => `${own.execution.name}: ${note}`),
    ),
    ...[...named]
      .filter((name) => !executions.some(({ metadata }) => metadata.name === name))
      .map(
        (name) => `Nested execution "${name}" was not found, so its failures and decisions are not listed.`,
      ),
  ];
  const { tone } = report.result;
  return {
    ...report,
    result:
      tone === 'success' && problems.length > 0
        ? { ...report.result, tone: 'warning', lead: undefined }
        : report.result,
    problems: failuresFirst([...report.problems, ...problems]),
    audit: oldestFirst([...report.audit, ...audit]),
    nested: nested.map(
      ({
        step,
        report: {
          execution: { name, plan, operation },
          result,
          steps,
        },
      }) => ({
        execution: name,
        plan,
        operation,
        step,
        isLatest: named.has(name),
        phase: result.phase,
        steps,
      }),
    ),
    omitted: [...report.omitted, ...omitted],
  };
}
