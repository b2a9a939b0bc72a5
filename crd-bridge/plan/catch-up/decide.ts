/** Decides what to do about the steps that a recovery owes, from its live executions and probes (S9.20). It writes nothing. */
import { formatOwedCommand } from '../../../api/plan/runs/owed-steps.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import { describeChoices } from '../../../api/plan/continuation.js';
import type { Reading } from '../../../api/plan/read-back/types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { ReadBackDeps } from '../read-back/request.js';
import type { CatchUpState } from './condition.js';
import { buildCatchUp, findNextAttempt, findRefusal } from './executions.js';
import type { Prober } from './prober.js';
import {
  canProbe,
  findHeldWriteBefore,
  findRunObstacle,
  findStepObstacle,
  needsName,
  type Step,
} from './steps.js';
import type { HolderDeps } from '../lock/opposite-release.js';

const MAX_NAMED = 3;
/** The limit of `spec.repeatActions`. The next catch-up takes the rest. */
const MAX_STEPS = 100;

/** A catch-up that only the read of the new site can still stop. */
export interface DueCatchUp {
  kind: 'due';
  execution: DRPlanExecution;
  /** The clusters that it would write to. */
  clusters: string[];
}

export type Decision = DueCatchUp | ({ kind: 'state' } & CatchUpState);

interface ProbedStep extends Step {
  answer: Reading | undefined;
}

/** The command that leaves the run nothing to owe. */
function describeCommand(run: DRPlanExecution, owed: readonly Step[]): string {
  const named = owed.filter(needsName).map(({ position }) => position);
  const command = formatOwedCommand(run.metadata);
  return named.length === 0 ? command : `${command} with ${describeChoices(named)}`;
}

const describeSteps = (steps: readonly Step[]): string =>
  formatTruncatedList(
    steps.map(({ path }) => path),
    MAX_NAMED,
  );

/** @param recovery.steps those of all its executions */
export async function decideForRun(
  deps: ReadBackDeps & HolderDeps & { probe: Prober },
  run: DRPlanExecution,
  recovery: { root: DRPlanExecution; steps: readonly Step[] },
): Promise<Decision[]> {
  const owed = recovery.steps.filter((step) => step.run === run && step.isOwed);
  const answers = new Map(
    await Promise.all(owed.filter(canProbe).map(async (step) => [step, await deps.probe(step)] as const)),
  );
  const returned = [...answers.keys()].filter((step) => answers.get(step)?.result === 'Holds');
  const silent = [...answers.keys()].filter((step) => !returned.includes(step));
  const common = findRunObstacle(recovery.root) ?? findRunObstacle(run);
  const findOwnObstacle = (step: Step): string | undefined =>
    findStepObstacle(step, recovery.steps) ??
    (returned.includes(step) ? findMovedTarget(step, answers.get(step)) : undefined);
  const isHeld = (step: Step): boolean =>
    findOwnObstacle(step) !== undefined || (!canProbe(step) && !step.isStop);
  const findObstacle = (step: Step): string | undefined => {
    const before = findHeldWriteBefore(step, recovery.steps, isHeld);
    return common ?? findOwnObstacle(step) ?? (before && describeHeldWrite(before, run));
  };
  const obstacles = new Map(returned.map((step) => [step, findObstacle(step)]));
  const held = returned.filter((step) => obstacles.get(step) !== undefined && !step.isRead);
  const automatic = returned
    .filter((step) => obstacles.get(step) === undefined)
    .slice(0, MAX_STEPS)
    .map((step) => ({ ...step, answer: answers.get(step) }));
  const command = describeCommand(run, owed);
  const decisions: Decision[] = [];
  if (automatic.length > 0) decisions.push(await decideAttempt(deps, run, automatic, command));
  if (held[0] !== undefined) decisions.push(holdCatchUp(held, `${obstacles.get(held[0])}`, command));
  if (silent[0] !== undefined) {
    const message = `the target of ${describeSteps(silent)} does not answer: ${answers.get(silent[0])?.detail}`;
    decisions.push({ kind: 'state', status: 'Unknown', reason: 'TargetSilent', message });
  }
  if (decisions.length > 0 || owed.length === 0) return decisions;
  const message = `Drover cannot tell when ${describeSteps(owed)} can be done; when it can, run ${command}`;
  return [{ kind: 'state', status: 'Unknown', reason: 'CatchUpManual', message }];
}

const describeHeldWrite = ({ path, run: { metadata } }: Step, run: DRPlanExecution): string =>
  `it follows ${path}${metadata.name === run.metadata.name ? '' : ` of execution "${metadata.name}"`}, which only you can do or skip`;

/** After a failover, a team may point the Secret of its primary at the new site. */
const findMovedTarget = (
  { status: { unreachable } }: Step,
  answer: Reading | undefined,
): string | undefined =>
  unreachable?.kind === 'Cluster' && answer?.cluster !== unreachable.name
    ? `its target was cluster ${unreachable.name}, and is now ${answer?.cluster}`
    : undefined;

const holdCatchUp = (steps: readonly Step[], why: string, command: string): Decision => ({
  kind: 'state',
  status: 'False',
  reason: 'CatchUpHeld',
  message: `the target of ${describeSteps(steps)} answers again and may be running, but Drover leaves the step to you: ${why}; check which site is live, then run ${command}`,
});

async function decideAttempt(
  deps: ReadBackDeps & HolderDeps,
  run: DRPlanExecution,
  steps: readonly ProbedStep[],
  command: string,
): Promise<Decision> {
  const { name, dueAt, failure } = await findNextAttempt(deps, run, steps);
  if (name === undefined || Date.now() < dueAt) {
    const next =
      name === undefined
        ? 'Drover has used all its attempts'
        : `Drover tries again at ${new Date(dueAt).toISOString()}`;
    const message = `${failure ?? `${describeSteps(steps)} is still owed`}; ${next}; to try now, run ${command}`;
    return { kind: 'state', status: 'False', reason: 'CatchUpFailed', message };
  }
  const execution = buildCatchUp(run, name, steps);
  const refusal = await findRefusal(deps, execution);
  if (refusal !== undefined) return holdCatchUp(steps, refusal, command);
  return { kind: 'due', execution, clusters: steps.flatMap(({ answer }) => answer?.cluster ?? []) };
}
