/** Decides what to do about the steps that a recovery owes, from its live executions and probes (S9.20). It writes nothing. */
import { formatTruncatedList } from '../../../api/core/text.js';
import type { Reading } from '../../../api/plan/read-back/types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { ReadBackDeps } from '../read-back/request.js';
import type { CatchUpState } from './condition.js';
import type { Prober } from './evidence.js';
import { buildCatchUp, findNextAttempt, findRefusal } from './executions.js';
import { canProbe, findRunObstacle, findStepObstacle, type Step } from './steps.js';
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

export const describeCommand = (name: string | undefined): string =>
  `"drover continue ${name} --owed --reason TEXT"`;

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
  const probed = await Promise.all(
    owed.filter(canProbe).map(async (step) => ({ ...step, answer: await deps.probe(step) })),
  );
  const silent = probed.filter(({ answer }) => answer?.result !== 'Holds');
  const returned = probed.filter(({ answer }) => answer?.result === 'Holds');
  const common = findRunObstacle(recovery.root) ?? findRunObstacle(run);
  const obstacleOf = (step: ProbedStep): string | undefined =>
    common ?? findStepObstacle(step, recovery.steps) ?? findMovedTarget(step);
  const held = returned.filter((step) => obstacleOf(step) !== undefined && !step.isRead);
  // A Wait may be for a stop that is left to the user.
  const automatic = returned.filter(
    (step) =>
      obstacleOf(step) === undefined &&
      !(step.isRead && held.some(({ address }) => address === step.address)),
  );
  const command = describeCommand(run.metadata.name);
  const decisions: Decision[] = [];
  if (automatic.length > 0) decisions.push(await decideAttempt(deps, run, automatic.slice(0, MAX_STEPS)));
  if (held[0] !== undefined) decisions.push(holdCatchUp(run, held, `${obstacleOf(held[0])}`));
  if (silent[0] !== undefined) {
    const message = `the target of ${describeSteps(silent)} does not answer: ${silent[0].answer?.detail}`;
    decisions.push({ kind: 'state', status: 'Unknown', reason: 'TargetSilent', message });
  }
  if (decisions.length > 0 || owed.length === 0) return decisions;
  const message = `Drover cannot tell when ${describeSteps(owed)} can be done; when it can, run ${command}`;
  return [{ kind: 'state', status: 'Unknown', reason: 'CatchUpManual', message }];
}

/** After a failover, a team may point the Secret of its primary at the new site. */
const findMovedTarget = ({ status: { unreachable }, answer }: ProbedStep): string | undefined =>
  unreachable?.kind === 'Cluster' && answer?.cluster !== unreachable.name
    ? `its target was cluster ${unreachable.name}, and is now ${answer?.cluster}`
    : undefined;

const holdCatchUp = (run: DRPlanExecution, steps: readonly Step[], why: string): Decision => ({
  kind: 'state',
  status: 'False',
  reason: 'CatchUpHeld',
  message: `the target of ${describeSteps(steps)} answers again and may be running, but Drover leaves the step to you: ${why}; check which site is live, then run ${describeCommand(run.metadata.name)}`,
});

async function decideAttempt(
  deps: ReadBackDeps & HolderDeps,
  run: DRPlanExecution,
  steps: readonly ProbedStep[],
): Promise<Decision> {
  const { name, dueAt, failure } = await findNextAttempt(deps, run, steps);
  if (name === undefined || Date.now() < dueAt) {
    const next =
      name === undefined
        ? 'Drover has used all its attempts'
        : `Drover tries again at ${new Date(dueAt).toISOString()}`;
    const message = `${failure ?? `${describeSteps(steps)} is still owed`}; ${next}; to try now, run ${describeCommand(run.metadata.name)}`;
    return { kind: 'state', status: 'False', reason: 'CatchUpFailed', message };
  }
  const execution = buildCatchUp(run, name, steps);
  const refusal = await findRefusal(deps, execution);
  if (refusal !== undefined) return holdCatchUp(run, steps, refusal);
  return { kind: 'due', execution, clusters: steps.flatMap(({ answer }) => answer?.cluster ?? []) };
}
