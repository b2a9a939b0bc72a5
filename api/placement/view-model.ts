/** The view model of a DRPlacementControl (O10.7). This pure function loads no schema. */
import { readConditions, toConditionTables } from '../core/view/conditions.js';
import { toFacts } from '../core/view/model.js';
import type { Tone, ViewFact, ViewModel, ViewProblem, ViewWait } from '../core/view/model.js';
import { failuresFirst } from '../core/view/parts.js';
import { findRamenCondition, isDrpcIdle, primaryClusterOf } from './control.js';
import { describeMove, moveOf } from './move.js';
import { recordedPlanOf } from './recorded-plan.js';
import { outlineOf } from './steps.js';
import type { DRPlacementControl, RamenCondition } from './types.js';
import { listPlacementOperations } from './view/operations.js';
import { findPlanPosition, listPlacementSteps } from './view/steps.js';
import { cleanupClusterOf } from './situation.js';
import { findPrimaryOutage, findSpecRefusal } from './waits.js';

export function buildPlacementView(control: DRPlacementControl): ViewModel {
  const { status } = control;
  const progressing = findRamenCondition(control, 'Progressing');
  const waits = listPlacementWaits(control);
  const problems = listPlacementProblems(control, waits.length > 0);
  return {
    phase: status?.phase ?? 'Pending',
    tone: waits.length > 0 ? 'waiting' : (problems[0]?.tone ?? toneOfProgress(control)),
    reason: findPrimaryOutage(control) ? 'ClusterUnreachable' : status?.progression,
    message: progressing?.message === '' ? undefined : progressing?.message,
    steps: listPlacementSteps(control, waits[0]?.step),
    waits,
    problems,
    operations: listPlacementOperations(control),
    audit: [],
    facts: listPlacementFacts(control),
    links: [],
    tables: toConditionTables(readConditions(status)),
  };
}

function toneOfProgress(control: DRPlacementControl): Tone {
  if (isDrpcIdle(control)) return 'success';
  return findRamenCondition(control, 'Progressing')?.status === 'True' ? 'running' : 'idle';
}

/** `kind` is `Stuck`, `Paused`, `TemporalMismatch`, `Test` or `CleanUp`. A placement has at most one wait. */
function listPlacementWaits(control: DRPlacementControl): ViewWait[] {
  const [stuck, progressing] = [
    findRamenCondition(control, 'Stuck'),
    findRamenCondition(control, 'Progressing'),
  ];
  const { plan, step } = findPlanPosition(control) ?? {};
  const from = (kind: string, { message = '', lastTransitionTime }: RamenCondition): ViewWait[] => [
    { kind, step, message, since: lastTransitionTime },
  ];
  if (progressing?.reason === 'TemporalMismatch') return from(progressing.reason, progressing);
  if (stuck?.status === 'True') return from('Stuck', stuck);
  if (progressing?.reason === 'Paused') return from(progressing.reason, progressing);
  const { name, namespace = '' } = control.metadata;
  if (outlineOf(step).holdsTest) {
    const command = (verb: string): string => `"drover placement ${verb} ${name} -n ${namespace}"`;
    const message = `a test copy runs on ${plan?.target}; end the test with ${command('revert-test')}, or keep the copy with ${command('promote')}`;
    return [
      { kind: 'Test', step, message, since: findRamenCondition(control, 'Available')?.lastTransitionTime },
    ];
  }
  if (control.status?.progression !== 'WaitOnUserToCleanUp') return [];
  const cluster = plan && cleanupClusterOf(plan);
  const message = `a user must delete the application's workloads and PersistentVolumeClaims on ${cluster ?? 'the former primary cluster'}`;
  return [{ kind: 'CleanUp', step, message }];
}

function listPlacementProblems(control: DRPlacementControl, isWaiting: boolean): ViewProblem[] {
  const [available, isProtected, progressing] = ['Available', 'Protected', 'Progressing'].map((type) =>
    findRamenCondition(control, type),
  );
  const problems: ViewProblem[] = [];
  const add = (subject: string, tone: ViewProblem['tone'], condition: RamenCondition): number =>
    problems.push({
      subject,
      tone,
      reason: condition.reason,
      message: condition.message ?? '',
      since: condition.lastTransitionTime,
    });
  const isIdle = progressing?.reason === 'Idle';
  if (isIdle && available?.status === 'False') add('Available=False', 'failure', available);
  if (isIdle && isProtected?.status === 'False')
    add('The application is not protected', 'warning', isProtected);
  const outage = findPrimaryOutage(control);
  if (outage !== undefined)
    problems.push({
      subject: 'The application may be down',
      tone: 'failure',
      reason: 'ClusterUnreachable',
      message: `its cluster ${outage.cluster} is unavailable`,
      since: outage.since,
    });
  const refusal = findSpecRefusal(control);
  if (refusal !== undefined)
    problems.push({ subject: 'The newest spec is refused', tone: 'failure', message: refusal });
  if (progressing?.reason === 'WaitingForOldHome')
    add('The former primary cluster is cleaned up when it returns', 'warning', progressing);
  else if (progressing?.status === 'False' && !isIdle && progressing.reason !== 'Initiating' && !isWaiting)
    add('The placement is not progressing', 'warning', progressing);
  return failuresFirst(problems);
}

function listPlacementFacts(control: DRPlacementControl): ViewFact[] {
  const { spec, status } = control;
  const plan = recordedPlanOf(control);
  const isDown =
    findRamenCondition(control, 'Available')?.status === 'False' || findPrimaryOutage(control) !== undefined;
  return toFacts({
    [isDown ? 'Last ran on' : 'Runs on']: primaryClusterOf(control),
    Requested: describeMove(moveOf(spec)),
    Progression: status?.progression,
    Plan:
      plan &&
      `${plan.plan}: ${plan.dryRun ? 'Test' : plan.action} ${plan.home === plan.target ? 'on' : `from ${plan.home} to`} ${plan.target}, ${plan.done ?? 'running'}`,
    Started: status?.actionStartTime,
    Duration: status?.actionDuration,
    'Last sync': status?.lastGroupSyncTime,
    Policy: spec.drPolicyRef.name,
  });
}
