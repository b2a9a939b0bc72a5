/** The plans and workflows of an application, as a pure function of its name and spec (O13.1). */
import { API_VERSION, LABELS } from '../../core/group.js';
import { formatTruncatedList, truncateWithEllipsis } from '../../core/text.js';
import type { Action, ActionTarget, DRPlan, DRWorkflow, Stage, WorkflowReference } from '../types.js';
import { findOtherSite, joinName, movePlanName, SITE_PARAMETERS } from './moves.js';
import type { DataEntry, DRApplication, DRApplicationSpec, TrafficEntry } from './schema.js';

export interface MoveDefinitions {
  plans: DRPlan[];
  workflows: DRWorkflow[];
}

/** A workflow of the application's own, or the use of one of the user's. */
type Step = { name: string; actions: Action[] } | WorkflowReference;
type Entry = TrafficEntry & Partial<DataEntry>;

const MAX_NAMED = 20;
const MAX_LIST_CHARACTERS = 3000;
const DEFAULT_TRAFFIC: TrafficEntry[] = [{ name: 'all' }];

/** The site on which Drover runs has a target too, because a step without one would act on the other site after a takeover. */
const targetOf = (side: 'from' | 'to'): ActionTarget => ({
  kubeconfigSecretRef: { name: `{{ .params.${side} }}` },
});

/** What Stop and Start leave alone, and what else accounts for pods and claims. */
export function buildSurveyScope(spec: DRApplicationSpec): Pick<DRApplicationSpec, 'gitOps' | 'switch'> & {
  namespaces: string[];
  exclude: string[];
  covered: string[];
  hasTraffic: boolean;
} {
  const { namespaces, exclude = [], data = [], traffic, gitOps } = spec;
  const moved = data.flatMap(({ workflowRef, covers }) => (workflowRef === undefined ? [] : covers));
  return {
    namespaces,
    exclude: [...new Set([...exclude, ...moved])],
    covered: data.flatMap(({ covers }) => covers),
    hasTraffic: traffic?.length !== 0,
    gitOps,
    switch: spec.switch,
  };
}

/** The entries that have a step, by stage. */
export const listStepEntries = ({
  data = [],
  traffic = DEFAULT_TRAFFIC,
}: DRApplicationSpec): Record<'data' | 'traffic', Entry[]> => ({
  data: data.filter(({ disposable }) => disposable !== true),
  traffic,
});

export function buildMoveDefinitions({ metadata, spec }: DRApplication): MoveDefinitions {
  const { name: application, namespace } = metadata;
  const toMetadata = (name: string): DRPlan['metadata'] => ({
    name,
    namespace,
    labels: { [LABELS.application]: application },
  });
  const nameWorkflow = (step: string): string => joinName(application, 'move', step);
  const steps = Object.entries(listSteps(application, spec)).filter(([, own]) => own.length > 0);
  const stages = steps.map(([name, own]): Stage => ({
    name,
    workflows: own.map((step) =>
      'actions' in step ? { workflowRef: { name: nameWorkflow(step.name) } } : step,
    ),
  }));
  const { serviceAccountName, objectives, notifications, report, historyLimit } = spec;
  // The defaults of the CRDs are spelled out, so that a stored spec equals the one that is built here.
  return {
    plans: spec.sites.map((to) => {
      const from = findOtherSite({ spec }, to);
      return {
        apiVersion: API_VERSION,
        kind: 'DRPlan',
        metadata: toMetadata(movePlanName(application, to)),
        spec: {
          description: `Moves application ${application} from ${from} to ${to}.`,
          serviceAccountName,
          failurePolicy: 'Stop',
          reversedBy: [movePlanName(application, from)],
          globalParams: [
            { name: 'from', value: from },
            { name: 'to', value: to },
          ],
          readiness: { assumeDown: [from] },
          // The application itself measures the age of its data.
          objectives: objectives?.rto === undefined ? undefined : { rto: objectives.rto },
          notifications,
          report,
          historyLimit,
          stages,
        },
      };
    }),
    workflows: steps
      .flatMap(([, own]) => own.filter((step) => 'actions' in step))
      .map(({ name, actions }) => ({
        apiVersion: API_VERSION,
        kind: 'DRWorkflow',
        metadata: toMetadata(nameWorkflow(name)),
        spec: {
          failurePolicy: 'FailFast',
          parameters: SITE_PARAMETERS.filter((side) =>
            JSON.stringify(actions).includes(`.params.${side} `),
          ).map((side) => ({ name: side, required: true })),
          actions,
        },
      })),
  };
}

function listSteps(application: string, spec: DRApplicationSpec): Record<string, Step[]> {
  const { namespaces, exclude, gitOps } = buildSurveyScope(spec);
  const scope = {
    namespaces,
    exclude: exclude.length === 0 ? undefined : exclude,
    application,
    gitOps,
    switch: spec.switch,
  };
  const checkSite = (name: string, side: 'from' | 'to'): Action => ({
    name,
    type: 'Wait',
    target: targetOf(side),
    timeout: '30s',
    wait: { for: { apiVersion: 'v1', kind: 'Namespace', name: namespaces[0] }, condition: 'object != null' },
  });
  const stop: Action = {
    name: 'stop-workloads',
    type: 'Workloads',
    target: targetOf('from'),
    emergency: { timeout: '10s', retryLimit: 0, tolerateFailure: true },
    workloads: { operation: 'Stop', ...scope },
  };
  const start: Action = {
    name: 'start-workloads',
    type: 'Workloads',
    target: targetOf('to'),
    workloads: { operation: 'Start', ...scope },
  };
  // A revert stops the new site first, so it must not begin unless the old one can take over.
  const guard: Action = {
    ...checkSite('old-site-answers', 'from'),
    hookType: 'pre-rollback',
    timeout: '10s',
    retryPolicy: { limit: 0 },
  };
  // Start would be too late for a database that a person promotes. A workflow's steps suspend for themselves.
  const suspend: Action = {
    name: 'suspend-gitops',
    type: 'Workloads',
    target: targetOf('to'),
    when: 'runMode == "Emergency"',
    workloads: { operation: 'SuspendGitOps', ...scope },
  };
  const suspendsEarly =
    gitOps?.syncers !== undefined &&
    listStepEntries(spec).data.some(({ workflowRef }) => workflowRef === undefined);
  // Moving the data can take hours, in which releases still reach the old site.
  const recheck: Action = {
    name: 'old-site-is-stopped',
    type: 'Workloads',
    target: targetOf('from'),
    when: 'runMode != "Emergency"',
    workloads: { operation: 'ConfirmStopped', ...scope },
  };
  const data = listEntrySteps('data', spec);
  return {
    check: [
      { name: 'check', actions: [checkSite('new-site-answers', 'to'), ...(suspendsEarly ? [suspend] : [])] },
    ],
    stop: [{ name: 'stop', actions: [stop] }],
    data,
    recheck: data.length === 0 ? [] : [{ name: 'recheck', actions: [recheck] }],
    start: [{ name: 'start', actions: [start, guard] }],
    traffic: listEntrySteps('traffic', spec),
  };
}

const REQUESTS = {
  data: { name: 'data-is-moved', text: 'Move the data' },
  traffic: { name: 'traffic-is-switched', text: 'Switch the traffic' },
};

/** The entries of each workflow of a stage. Adjacent ones without a workflow share one Approval. */
export function groupEntries(stage: 'data' | 'traffic', spec: DRApplicationSpec): Entry[][] {
  const groups: Entry[][] = [];
  for (const entry of listStepEntries(spec)[stage]) {
    const last = groups.at(-1);
    if (last !== undefined && (last[0]?.workflowRef ?? entry.workflowRef) === undefined) last.push(entry);
    else groups.push([entry]);
  }
  return groups;
}

function listEntrySteps(stage: 'data' | 'traffic', spec: DRApplicationSpec): Step[] {
  return groupEntries(stage, spec).map((entries, index): Step => {
    const { workflowRef, params } = entries[0] ?? {};
    if (workflowRef !== undefined) return { workflowRef, params };
    const subjects = formatTruncatedList(
      entries.flatMap(({ name, covers }) => covers ?? name),
      MAX_NAMED,
    );
    const message = [
      `${REQUESTS[stage].text} from {{ .params.from }} to {{ .params.to }}, and then approve: ${truncateWithEllipsis(subjects, MAX_LIST_CHARACTERS)}.`,
      'In an Emergency run, {{ .params.from }} may still be running and take writes.',
    ].join('\n');
    const approval = { message, approvers: spec.approvers ?? {}, excludeRequester: false, readOnly: false };
    return {
      name: index === 0 ? stage : `${stage}-${index + 1}`,
      actions: [{ name: REQUESTS[stage].name, type: 'Approval', approval }],
    };
  });
}
