/** What `drover takeover` shows before it asks, and once this site is active. */
import { formatDuration } from '../../../../api/core/duration.js';
import { countOf, formatTruncatedList, printable } from '../../../../api/core/text.js';
import { asWarning, rewordWarning, type Warning, type WarningCode } from '../../../../api/core/warning.js';
import { checkContinuable } from '../../../../api/plan/continuation.js';
import { hasStarted, parentNameOf } from '../../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { isInDoubt } from '../../../../api/plan/undo/action-effect.js';
import { hasEffects } from '../../../../api/plan/undo/effects.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../../api/plan/undo/revert-choices.js';
import type { JournalHeartbeat } from '../../../../runtime/journal/heartbeat.js';
import type { ConfirmationPrompt } from '../../core/confirm.js';
import { inNamespace, type CommandContext } from '../../core/context.js';
import { describeObject } from '../../../../restore/takeover/restore-definitions.js';
import type { Survey } from '../../../../restore/takeover/survey.js';
import type { TargetFindings } from '../../../../restore/takeover/target.js';
import { formatRepeatedRevert } from '../render/repeated-revert.js';
import type { PlanFindings } from '../../../../restore/takeover/plan-checks.js';
import type { RunsAtBothSites } from '../../../../restore/takeover/both-sites.js';
import { describePause } from '../../../../api/plan/steering/kept-results.js';
import { findActivePause } from '../../../../api/plan/steering/waiting.js';

const MAX_NAMED = 20;
/** The bridge writes a heartbeat every 10 seconds. */
const ALIVE_MS = 15_000;
const NOTABLE_LAG_SECONDS = 5;

const nameOf = ({ metadata }: DRPlanExecution): string => `${metadata.namespace}/${metadata.name}`;
const warnAbout = (code: WarningCode, names: readonly string[], text: string): Warning[] =>
  names.length === 0 ? [] : [asWarning(code, `${text}: ${formatTruncatedList(names, MAX_NAMED)}`)];

const formatAge = (time: string, now: number): string =>
  formatDuration(Math.max(0, Math.round((now - Date.parse(time)) / 1000)) * 1000);

export function listJournalFacts(
  { catalog, heartbeat, interrupted }: Survey,
  now: number,
): ConfirmationPrompt['facts'] {
  const counts = (
    [
      ['drplans', 'plan'],
      ['drworkflows', 'workflow'],
      ['drtriggers', 'trigger'],
      ['drplanexecutions', 'execution'],
    ] as const
  ).map(([category, word]) => countOf(catalog.current(category).size, word));
  return [
    [
      'newest record',
      heartbeat === undefined
        ? 'unknown'
        : `${formatAge(heartbeat.time, now)} ago, in mode ${heartbeat.mode}`,
    ],
    ['found', counts.join(', ')],
    ['interrupted', formatTruncatedList(interrupted.map(nameOf), MAX_NAMED) || 'none'],
  ];
}

export const isOldSiteFenced = ({ heartbeat, interrupted }: Survey): boolean =>
  heartbeat?.mode === 'Required' &&
  interrupted
    .filter(hasStarted)
    .every(({ spec, status }) => spec.runMode === 'Preview' || status?.journal?.mode === 'Required');

export function listTakeoverWarnings(
  survey: Survey,
  target: TargetFindings,
  facts: { now: number; isWhole: boolean; replaces: boolean },
): Warning[] {
  return [
    ...(isOldSiteFenced(survey)
      ? []
      : [
          asWarning(
            'OldSiteNotFenced',
            'in mode BestEffort, whole runs may be missing, and an old site that reaches its targets but not the bucket is not stopped; make sure that it is off',
          ),
        ]),
    ...(facts.isWhole
      ? []
      : [
          asWarning(
            'RunsMissing',
            'the old site had not finished its first copy, so plans and finished runs may be missing',
          ),
        ]),
    ...warnAboutHeartbeat(survey.heartbeat, facts.now),
    ...warnAbout(
      'RunsMissing',
      survey.missing,
      'these executions were deleted or never copied; check their targets',
    ),
    ...warnAbout(
      'RunsMissing',
      target.unknownRuns,
      "these executions have run here, but the journal lacks them or their end; they ran while the bucket did not answer, or the other site has deleted them; check their targets, because the journal's state of their plans counts",
    ),
    ...warnAbout(
      facts.replaces ? 'DefinitionsReplaced' : 'DefinitionsDiffer',
      target.differing.map(describeObject),
      `these objects differ from the journal, and ${facts.replaces ? 'are replaced' : 'stay as they are here unless you pass --replace-definitions'}`,
    ),
    ...warnAbout(
      'DefinitionsDiffer',
      target.extra,
      'the journal lacks these plans, which stay; the other site may have deleted them',
    ),
    ...warnAbout(
      'TriggersSuspended',
      target.toSuspend,
      'these triggers are suspended, because the other site has suspended or deleted them',
    ),
    ...warnAboutPlans(target.plans),
    ...warnAbout(
      'NotReadyHere',
      target.newNamespaces,
      'these namespaces are created without the ServiceAccounts, RBAC and Secrets that their plans need',
    ),
    ...warnAbout(
      'OtherStateMissing',
      target.otherKinds,
      'the journal does not cover these kinds, and their controllers start now; restore their state first',
    ),
    ...[...survey.catalog.damage, ...target.collisions, ...target.rejections].map((text) =>
      asWarning('NotRestored', text),
    ),
  ].map((warning) => rewordWarning(warning, printable(warning)));
}

const warnAboutPlans = (plans: PlanFindings): Warning[] => [
  ...plans.problems
    .slice(0, MAX_NAMED)
    .map((problem) => asWarning('NotReadyHere', `not ready here: plan ${problem}`)),
  ...warnAbout(
    'WritesToSurvivor',
    plans.writeToOwnCluster,
    "these plans write to Drover's own cluster, so a new run acts on this one and needs consent to delete, scale down or patch, and an interrupted run continues only with --in-this-cluster; give steps that mean one site a target, or else set spec.writesFollowTakeover",
  ),
  ...warnAbout(
    'NotReadyHere',
    plans.targetThisCluster,
    "these plans have this cluster as a target, which a worker refuses at the address that it uses itself; allow that address with the workers' DROVER_EGRESS_ALLOW",
  ),
  ...warnAbout(
    'OtherStateMissing',
    plans.useOtherSystems,
    'these plans use Terraform or placements, whose state the journal does not have; restore that before you run them here',
  ),
];

export const describeReadiness = ({ ready, problems, notChecked }: PlanFindings): string =>
  `${ready.length} ready here, ${problems.length} not ready, ${notChecked.length} not checked${notChecked.length === 0 ? '' : ` (${formatTruncatedList(notChecked, MAX_NAMED)})`}`;

function warnAboutHeartbeat(heartbeat: JournalHeartbeat | undefined, now: number): Warning[] {
  if (heartbeat === undefined) return [];
  return [
    ...(now - Date.parse(heartbeat.time) < ALIVE_MS
      ? [
          asWarning(
            'SiteStopped',
            'the old site was writing moments ago; if it is alive, it becomes a standby and its runs are stopped',
          ),
        ]
      : []),
    ...(heartbeat.lagSeconds >= NOTABLE_LAG_SECONDS
      ? [asWarning('RunsMissing', `the old site had not copied some changes for ${heartbeat.lagSeconds}s`)]
      : []),
  ];
}

export function describeInterruptedRun(
  context: CommandContext,
  execution: DRPlanExecution,
  restoredUids: ReadonlyMap<string, string>,
  { mayHaveGaps, undoInDoubt }: Pick<Survey, 'mayHaveGaps' | 'undoInDoubt'>,
): string[] {
  const {
    metadata: { name, namespace = '', uid = '' },
    spec,
    status,
  } = execution;
  const { formatCommand } = inNamespace(context, namespace);
  const parent = parentNameOf(execution);
  const title = `${nameOf(execution)} (${spec.runMode === 'Drill' ? 'Drill' : spec.operationType} of plan ${spec.planRef}${parent === undefined ? '' : `, nested in ${parent}`})`;
  if (!hasStarted(execution))
    return [
      `${title}: ${status?.approval === undefined ? 'no start is recorded' : 'was proposed'}; ${
        mayHaveGaps
          ? 'it may have run, so check its targets before you create it again'
          : 'create it again if it is still needed'
      }`,
    ];
  // A command would find another execution of this name, or none.
  if (!restoredUids.has(uid)) return [`${title}: was not restored; check its targets by hand`];
  const actions = listPlacedActions(status?.stageStatuses ?? []);
  const doubts = actions.filter((action) => isInDoubt(action.status));
  const commands =
    spec.operationType === 'Revert'
      ? [formatRepeatedRevert(spec, formatCommand)]
      : [
          ...(checkContinuable(execution) === undefined ? [`continue ${name}`] : []),
          ...(hasEffects(status) ? [`revert ${name}`] : []),
        ].map((command) => formatCommand(command));
  const pause = findActivePause({ interventions: status?.interventions });
  const undoing = undoInDoubt.get(execution) ?? [];
  return [
    `${title}: ${actions.filter((action) => action.status.phase === 'Succeeded').length} of ${countOf(actions.length, 'action')} succeeded`,
    ...(pause === undefined ? [] : [`  paused ${printable(describePause(pause, context.now()))}`]),
    ...(doubts.length === 0 ? [] : [`  in doubt: ${printable(formatActions(doubts, doubts.length))}`]),
    ...(undoing.length === 0 ? [] : [`  undo in doubt: ${printable(formatActions(undoing))}`]),
    ...(parent === undefined ? commands.map((command) => `  ${command}`) : []),
  ];
}

export const describeRunsAtBothSites = ({ plan, here, there }: RunsAtBothSites): string =>
  `plan ${plan} has runs at both sites, which are not merged: ${here.join(', ')} here, and ${there.join(', ')} at the old site; the plan shows the runs here, so check its targets for what the others have left`;
