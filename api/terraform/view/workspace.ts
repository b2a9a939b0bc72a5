import { countOf } from '../../core/text.js';
import { toConditionTables } from '../../core/view/conditions.js';
import { toFacts, toLinks } from '../../core/view/model.js';
import type {
  Tone,
  ViewFact,
  ViewModel,
  ViewOperation,
  ViewProblem,
  ViewTable,
  ViewWait,
} from '../../core/view/model.js';
import {
  conditionProblem,
  failuresFirst,
  findViewedCondition,
  requiredText,
  toAnnotationWrites,
  toPermission,
  toTables,
} from '../../core/view/parts.js';
import { TERRAFORM_GROUP, TERRAFORM_KIND_NAMES } from '../kind-names.js';
import type { Workspace, WorkspaceStatus } from '../schema/workspace.js';
import { readLineInput } from './operations.js';
import { toInDoubtTables, toRequestTables } from './tables.js';
import { formatReleaseCommand, formatVariableNames } from '../kept-variable-texts.js';

const STATE_TONES = new Map<string, Tone>([
  ['planning', 'running'],
  ['applying', 'running'],
  ['waiting_apply', 'waiting'],
  ['plan_done', 'success'],
  ['completed', 'success'],
  ['failed', 'failure'],
]);

/** The kinds of waits, and what a `resolve` request does about each (T8.8, T9.5, T9.6). */
const RESOLVE_EFFECTS = new Map([
  [
    'NeedsReconcile',
    'Runs may start again. Resources in doubt that are not in the state are created again by the next apply, or orphaned.',
  ],
  ['StateWentBack', 'The older state is accepted, and runs may start again.'],
  [
    'FormerState',
    'The workspace starts with an empty state, and does not manage what the former workspace left.',
  ],
]);

/** Builds the view of a workspace: its state, its lock, its drift and what an unknown apply left in doubt. */
export function buildWorkspaceView(workspace: Workspace): ViewModel {
  const { metadata, status = {} } = workspace;
  const { state = 'created' } = status;
  const ready = findViewedCondition(status, 'Ready');
  const waits = listWorkspaceWaits(status);
  const problems = listWorkspaceProblems(workspace);
  const tone = STATE_TONES.get(state) ?? 'idle';
  return {
    phase: state,
    tone:
      waits.length > 0
        ? 'waiting'
        : tone === 'success' || tone === 'idle'
          ? (problems[0]?.tone ?? tone)
          : tone,
    reason: ready?.reason,
    message: ready?.message,
    steps: [],
    waits,
    problems,
    // One request settles all of them.
    operations: waits.length === 0 ? [] : [resolve(metadata.name, waits)],
    audit: [],
    facts: listWorkspaceFacts(workspace),
    links: toLinks('Current run', 'TerraformRun', status.currentRun),
    tables: [
      ...toInDoubtTables(status.inDoubt),
      ...toKeptVariableTables(workspace),
      ...toDriftTables(status),
      ...toConditionTables(status.conditions ?? []),
      ...toRequestTables(metadata),
    ],
  };
}

function listWorkspaceWaits(status: WorkspaceStatus): ViewWait[] {
  const { state, lock, inDoubt = [] } = status;
  const ready = findViewedCondition(status, 'Ready');
  const waits: ViewWait[] = [];
  if (ready?.status === 'False' && RESOLVE_EFFECTS.has(ready.reason))
    waits.push({ kind: ready.reason, message: ready.message, since: ready.lastTransitionTime });
  if (state === 'needs_reconcile' && ready?.reason !== 'NeedsReconcile') {
    const message = `an apply ended with an unknown outcome and left ${countOf(inDoubt.length, 'resource')} in doubt; approve its reconcile run, or check the resources and resolve the workspace`;
    waits.push({ kind: 'NeedsReconcile', message, since: lock?.since });
  }
  return waits;
}

const resolve = (name: string, waits: readonly ViewWait[]): ViewOperation => ({
  id: 'resolve',
  label: 'Resolve',
  description: waits.map(({ kind }) => RESOLVE_EFFECTS.get(kind)).join(' '),
  permissions: ['patch', 'unlock'].map((verb) => toPermission(TERRAFORM_KIND_NAMES.Workspace, name, verb)),
  inputs: [requiredText('reason')],
  isDangerous: true,
  ...toAnnotationWrites(`${TERRAFORM_GROUP}/resolve`, (inputs) => readLineInput(inputs, 'reason')),
});

function listWorkspaceProblems({ spec, status = {} }: Workspace): ViewProblem[] {
  const { conditions = [], drift } = status;
  const problems = conditions.flatMap((one) => {
    if (one.status !== 'False' || RESOLVE_EFFECTS.has(one.reason)) return [];
    if (one.type === 'Ready') return [conditionProblem(one, 'failure')];
    return one.type === 'VcsReady' || one.type === 'InventorySynced' ? [conditionProblem(one)] : [];
  });
  const warn = (subject: string, message: string, since?: string): number =>
    problems.push({ subject, tone: 'warning', message, since });
  if (spec.locked === true) warn('The workspace is locked, so no run starts', spec.lockReason ?? '');
  if (drift?.hasDrift === true)
    warn('The infrastructure has drifted', describeDrift(drift), drift.lastCheckAt);
  if (drift?.checkStatus === 'failed')
    warn('The drift check failed', drift.errorMessage ?? '', drift.lastCheckAt);
  return failuresFirst(problems);
}

function describeDrift(drift: NonNullable<WorkspaceStatus['drift']>): string {
  const { hasDrift, checkStatus, driftCount = 0, totalResources } = drift;
  if (!hasDrift) return checkStatus === 'success' ? 'none' : `unknown (check ${checkStatus})`;
  return `${driftCount} of ${totalResources ?? 'its'} resources differ from the state`;
}

const toKeptVariableTables = ({ metadata, status: { keptVariables = [] } = {} }: Workspace): ViewTable[] =>
  keptVariables.length === 0
    ? []
    : toTables({
        id: 'kept',
        title: 'Kept variables',
        columns: ['Variable', 'Execution', 'Run', 'Since', 'Disputed by'],
        rows: keptVariables.map(({ key, execution, run, since = '', disputedBy }) => ({
          cells: [key, execution, run, since, disputedBy ?? ''],
          tone: disputedBy === undefined ? undefined : 'warning',
        })),
        note: `Runs use these values until their undo, or until: ${formatReleaseCommand(metadata, keptVariables)}`,
      });

function toDriftTables({ drift }: WorkspaceStatus): ViewTable[] {
  if (drift?.hasDrift !== true) return [];
  const { resources = [], driftCount = 0 } = drift;
  const unlisted = driftCount - resources.length;
  return [
    {
      id: 'drift',
      title: 'Drift',
      columns: ['Address'],
      rows: resources.map((address) => ({ cells: [address], tone: 'warning' })),
      note: unlisted > 0 ? `The status has no room for ${countOf(unlisted, 'further resource')}.` : undefined,
    },
  ];
}

function listWorkspaceFacts({ spec, status = {} }: Workspace): ViewFact[] {
  const { lock, stateVersion: version, drift, waitingRuns, currentRun } = status;
  // The lock identifies a run by its UID.
  const holder = lock?.kind === 'run' ? (currentRun ?? lock.holder) : lock?.holder;
  return toFacts({
    Engine: `${spec.engine ?? 'terraform'} ${spec.terraformVersion ?? 'latest'}, ${spec.executionMode ?? 'local'}`,
    Applies: spec.planOnly === true ? 'never' : spec.autoApply === true ? 'automatically' : 'after approval',
    State: version && `serial ${version.serial}, ${countOf(version.resourceCount ?? 0, 'resource')}`,
    'Lock held by': lock && `${lock.kind} ${holder}${lock.reason === undefined ? '' : `: ${lock.reason}`}`,
    'Locked since': lock?.since,
    'Queued runs': waitingRuns === undefined || waitingRuns === 0 ? undefined : String(waitingRuns),
    Keeps: status.keptVariables && formatVariableNames(status.keptVariables),
    Drift: drift && describeDrift(drift),
    'Last drift check': drift?.lastCheckAt,
    Commit: status.vcs?.commit,
  });
}
