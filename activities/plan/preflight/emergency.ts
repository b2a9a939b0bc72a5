/** Answers from the checks of the steps whether an Emergency run would work now (O5.11). The functions are pure. */
import { countOf } from '../../../api/core/text.js';
import { predictWithoutOutputs } from '../../../api/plan/forecast/missing-outputs.js';
import type { OutageForecast } from '../../../api/plan/schema/outage.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import type { EmergencyVerdict } from '../../../workflows/plan/contract/preflight.js';
import type { PreflightFinding } from '../../core/finding.js';
import { findMoveAction } from '../gitops/move-steps.js';
import type { ActionPreflight, CheckedStep } from './checked-step.js';
import { countVerdicts } from './report.js';
import { isTaken, listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import { isTolerated } from './tolerated.js';

/** A step that would fail. `cause` follows "with". */
type Failure = CheckedStep & { cause: string };

const findFailure = ({ findings }: ActionPreflight): PreflightFinding | undefined =>
  findings.find(
    ({ level, verdict, isHarmless }) => level === 'problem' || (verdict === 'failed' && isHarmless !== true),
  );

/** The steps of an Emergency run, without the hooks of other modes. */
function listUrgentSteps(actions: readonly ActionPreflight[], emergency: Snapshot): CheckedStep[] {
  const results = new Map(actions.map((result) => [result.at, result]));
  return [...listPlannedSteps(emergency)]
    .filter((step) => isTaken(step) && findModeSkip(step.body.action, emergency, []) === undefined)
    .flatMap((step) => {
      const result = results.get(positionOf(step.at));
      return result === undefined ? [] : { step, result };
    });
}

function listFailures(steps: readonly CheckedStep[], emergency: Snapshot): Failure[] {
  const failures: Failure[] = [];
  // A move suspends the syncers that contest its steps.
  const isMove = findMoveAction(emergency) !== undefined;
  for (const checked of steps) {
    const { at, body } = checked.step;
    const siblings = failures.filter(
      ({ step }) => step.at.stage === at.stage && step.at.workflow === at.workflow,
    );
    const fate = predictWithoutOutputs(body, new Set(siblings.map(({ result }) => result.action)), emergency);
    const findings = checked.result.findings.filter(({ reason }) => !isMove || reason !== 'Contested');
    const found = fate.kind === 'skipped' ? undefined : findFailure({ ...checked.result, findings });
    if (found !== undefined) failures.push({ ...checked, cause: `${found.reason}: ${found.message}` });
    else if (fate.kind === 'fails')
      failures.push({ ...checked, cause: `UndefinedOutput: it needs an output of action "${fate.source}"` });
  }
  return failures;
}

const describeFailure = ({ result, cause }: Failure): string =>
  `action "${result.action}" (${result.at}) with ${cause}`;

export function judgeEmergency(actions: readonly ActionPreflight[], snapshot: Snapshot): EmergencyVerdict {
  const emergency: Snapshot = { ...snapshot, runMode: 'Emergency' };
  const steps = listUrgentSteps(actions, emergency);
  const failures = listFailures(steps, emergency);
  const stop = failures.find(
    ({ step: { body } }) => !isTolerated(body.action, emergency) && !isOptional(body.action),
  );
  if (stop !== undefined)
    return { status: 'False', message: `an Emergency run would fail at ${describeFailure(stop)}` };
  const counts = countVerdicts(steps.map(({ result }) => result));
  if (counts.passed === 0 && counts.notChecked > 0)
    return { status: 'Unknown', message: 'only a run can check the steps that an Emergency run needs' };
  const notes = [
    failures[0] &&
      `it would go past ${countOf(failures.length, 'failed step')}, first ${describeFailure(failures[0])}`,
    counts.notChecked > 0 && `${countOf(counts.notChecked, 'step')} can be checked only by a run`,
  ];
  return {
    status: 'True',
    message: ['no check would stop an Emergency run', ...notes].filter(Boolean).join('; '),
  };
}

const isOptional = ({ notify }: CheckedStep['step']['body']['action']): boolean =>
  notify !== undefined && notify.required !== true;

/**
 * The forecast assumes that all other targets work.
 *
 * @param down the positions of the steps that need what is assumed to be down
 */
export function withSurvivingProblems(
  forecast: OutageForecast,
  down: ReadonlySet<string>,
  actions: readonly ActionPreflight[],
  snapshot: Snapshot,
): OutageForecast {
  const problems = actions.filter(
    ({ at, findings }) => !down.has(at) && findings.some(({ level }) => level === 'problem'),
  );
  const [first] = problems;
  if (forecast.verdict !== 'Recovers' || first === undefined) return forecast;
  const emergency: Snapshot = { ...snapshot, runMode: 'Emergency' };
  const stop = listUrgentSteps(problems, emergency).find(
    ({ step }) => !isTolerated(step.body.action, emergency),
  );
  const { action, at } = stop?.result ?? first;
  const cause = `action "${action}" (${at}) fails its check, although it needs nothing that is down`;
  const effect = stop === undefined ? 'may not recover' : 'fails';
  return {
    ...forecast,
    verdict: stop === undefined ? 'Unknown' : 'Fails',
    message: `without ${forecast.assumeDown.join(' and ')}, an Emergency run ${effect}: ${cause}`,
  };
}
