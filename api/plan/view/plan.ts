import { toFacts, toLinks } from '../../core/view/model.js';
import type { ViewModel, ViewProblem } from '../../core/view/model.js';
import { conditionProblem, failuresFirst } from '../../core/view/parts.js';
import { adviseOnAttempts, ATTEMPT_REASON, listOpenAttempts } from '../effects/attempts.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../types.js';
import { findConditionsNeedingAttention } from './conditions.js';
import { toParameterTables } from './parameters.js';
import { buildChecksTable, readDrillDurations, toHistoryTables } from './plan-history.js';
import { findLastRunProblem } from './last-run.js';
import { listPlanOperations, type StartForm } from './plan-operations.js';
import { findingProblem } from './problems.js';
import { listPlanSteps } from './steps.js';
import { EFFECTS_HOLD, findEffectsHold } from '../read-back/names.js';
import { EMERGENCY_READY, findEmergencyCheck } from '../readiness/names.js';
import { toCoverageTables } from './coverage.js';
import { hideSecretText } from './secret-text.js';

/** What a caller has read besides the plan. */
export interface PlanViewOptions {
  form?: StartForm | undefined;
  recentRuns?: readonly DRPlanExecution[] | undefined;
}

/** Builds the view of a plan: whether it is valid, locked and ready for a recovery. */
export function buildPlanView(plan: DRPlan, { form, recentRuns }: PlanViewOptions = {}): ViewModel {
  const { spec, status = {} } = plan;
  const {
    phase = 'Pending',
    conditions = [],
    currentExecution,
    currentDrill,
    executedBy,
    readiness,
  } = status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  const recovery = conditions.find(({ type }) => type === 'RecoveryReady');
  const effects = findEffectsHold(status);
  const lastRun = findLastRunProblem(status, recentRuns);
  const problems = failuresFirst([
    ...(lastRun === undefined ? [] : [lastRun.problem]),
    ...listAttemptProblems(status),
    ...listPlanProblems(status),
  ]);
  const isLocked = (currentExecution ?? currentDrill) !== undefined;
  // "Ready" alone would be mistaken for the result of the readiness checks.
  const failsChecks = phase === 'Ready' && recovery?.status === 'False';
  const emergency = findEmergencyCheck(plan);
  const unready = emergency?.status === 'True' ? 'Ready only for an emergency' : 'Not ready for a recovery';
  return {
    phase: failsChecks ? unready : phase,
    headline: lastRun !== undefined && problems[0] === lastRun.problem ? lastRun.headline : undefined,
    tone: problems[0]?.tone ?? (isLocked ? 'running' : ready === undefined ? 'idle' : 'success'),
    reason: phase === 'Executed' ? 'PlanExecuted' : (failsChecks ? recovery : ready)?.reason,
    message: phase === 'Executed' || failsChecks ? undefined : ready?.message,
    steps: listPlanSteps(spec),
    waits: [],
    problems,
    operations: listPlanOperations(plan, form),
    audit: [],
    facts: toFacts({
      'Emergency run': emergency && EMERGENCY_WORDS[emergency.status],
      Description: spec.description && hideSecretText(spec.description),
      RTO: spec.objectives?.rto,
      RPO: spec.objectives?.rpo,
      'Runs as': spec.serviceAccountName,
      Readiness: recovery && `${READINESS_WORDS[recovery.status]} (${recovery.reason})`,
      'Last check': readiness?.evaluatedAt,
      'Effects hold':
        effects && `${effects.status} (${effects.reason}), checked ${status.effectsCheck?.checkedAt}`,
    }),
    links: [
      ...toLinks('Running', 'DRPlanExecution', currentExecution?.name),
      ...toLinks('Running drill', 'DRPlanExecution', currentDrill?.name),
      ...toLinks('Executed by', 'DRPlanExecution', executedBy?.name),
      ...(spec.reversedBy ?? []).flatMap((name) => toLinks('Way back', 'DRPlan', name)),
    ],
    tables: [
      buildChecksTable(plan),
      ...toCoverageTables(phase === 'Executed' ? undefined : readiness?.coverage),
      ...toHistoryTables(status),
      ...toParameterTables(spec.globalParams),
    ],
    durations: readDrillDurations(plan),
  };
}

const EMERGENCY_WORDS = { True: 'Would work', False: 'Would fail', Unknown: 'Unknown' };
const READINESS_WORDS = { True: 'Ready', False: 'Not ready', Unknown: 'Unknown' };

/** The problem of the last run already names it. */
function listAttemptProblems({ unrevertedAttempts, executionHistory }: DRPlanStatus): ViewProblem[] {
  const names = listOpenAttempts(unrevertedAttempts);
  if (names[0] === undefined || (names.length === 1 && names[0] === executionHistory?.[0]?.name)) return [];
  return [
    {
      subject: 'An earlier attempt is still in effect',
      tone: 'warning',
      reason: ATTEMPT_REASON,
      message: adviseOnAttempts(names),
      link: { label: 'Execution', kind: 'DRPlanExecution', name: names[0] },
    },
  ];
}

function listPlanProblems({ phase, conditions = [], readiness }: DRPlanStatus): ViewProblem[] {
  const notReady = conditions.filter(({ type, status }) => type === 'Ready' && status === 'False');
  const recovery = findConditionsNeedingAttention(
    conditions.filter(({ type }) => type === 'RecoveryReady'),
    false,
  );
  // The checks of an executed plan date from before its run.
  const { checks = [], findings = [] } = phase === 'Executed' ? {} : (readiness ?? {});
  // The condition repeats the first failed check, and the checks of the actions repeat the first finding.
  const failed = checks.filter(({ status }) => status === 'False');
  const hasProblem = findings.some(({ level }) => level === 'Problem');
  return failuresFirst([
    ...notReady.map((condition) => conditionProblem(condition, 'failure')),
    ...conditions
      .filter(({ type, status }) => type === EFFECTS_HOLD && status === 'False')
      .map((condition) =>
        conditionProblem(condition, condition.reason === 'RecoveryUndone' ? 'failure' : 'warning'),
      ),
    ...findings.map(findingProblem),
    ...failed
      .filter(({ name }) => !['ActionsAccepted', EMERGENCY_READY].includes(name) || !hasProblem)
      .map(({ name, required, message }): ViewProblem => ({
        subject: `Check ${name} failed`,
        tone: required ? 'failure' : 'warning',
        message,
      })),
    ...recovery
      .filter(({ status }) => status !== 'False' || failed.length === 0)
      .map((condition) => conditionProblem(condition, condition.status === 'False' ? 'failure' : 'warning')),
  ]);
}
