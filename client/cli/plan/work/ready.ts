import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../../../api/core/duration.js';
import { countOf } from '../../../../api/core/text.js';
import { movePlanName } from '../../../../api/plan/application/moves.js';
import type { Move } from '../../../../api/plan/application/next-move.js';
import {
  CHECK_READINESS_ANNOTATION,
  findRecoveryReady,
  hasReadinessChecks,
} from '../../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { isForbidden } from '../../../../kube/error.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';
import { READINESS_TIMEOUT_MS } from '../../../../workflows/plan/contract/readiness.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { inNamespace, type CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { withProgress } from '../../core/progress.js';
import { oneLine } from '../../core/render/text.js';
import { readApplicationVerdict, type ApplicationVerdict } from '../application-verdict.js';
import { getCurrentPlan } from '../current-plan.js';
import type { GroupOptions } from '../moves/group-flags.js';
import { selectMoves } from '../moves/group.js';
import { parsePlanArgument } from '../name-argument.js';
import { describePreviewEnd, runPreview } from '../preview.js';
import { describeReadiness, describeVerdict, renderVerdicts } from '../render/readiness.js';
import { getObject, keyFor } from '../resources.js';
import { findEffectsHold } from '../../../../api/plan/read-back/names.js';

/** Options of `drover ready`. */
export interface ReadyOptions {
  now?: boolean;
  output?: OutputFormat;
}

const POLL_MS = 300;
const PROGRESS_MS = 15_000;
const CONCURRENT_CHECKS = 8;

/** Prints a plan's readiness checks. Exits with code 1 unless the plan is ready. */
export async function showReadiness(
  context: CommandContext,
  text: string,
  options: ReadyOptions,
): Promise<number> {
  const name = parsePlanArgument(text);
  const { terminal } = context;
  const cluster = await context.openCluster();
  const first = assertHasChecks(context, await getCurrentPlan(context, cluster, name));
  if (options.now === true) {
    assertNotLocked(first);
    terminal.note(`checking plan ${cluster.namespace}/${name}`);
  }
  const { plan, application } = await withProgress(terminal, describeWait(context, options), async () =>
    readApplicationVerdict(
      cluster.kube,
      options.now === true ? await evaluateNow(context, cluster, first) : first,
    ),
  );
  const condition = findRecoveryReady(plan);
  if (options.output === undefined) {
    for (const line of describeReadiness(plan, { style: terminal.outStyle, now: context.now() }))
      terminal.out(line);
    for (const line of application === undefined ? [] : describeVerdict(application, terminal.outStyle))
      terminal.out(line);
  } else {
    const { evaluatedAt, checks = [], findings = [], coverage } = plan.status?.readiness ?? {};
    await printValue(
      terminal,
      {
        plan: name,
        condition,
        evaluatedAt,
        checks,
        findings,
        coverage,
        effects: findEffectsHold(plan.status),
        application,
      },
      options.output,
    );
  }
  const isUndone = findEffectsHold(plan.status)?.status === 'False';
  const isReady = condition?.status === 'True' && (application?.status ?? 'True') === 'True';
  return isReady && !isUndone ? EXIT.ok : EXIT.invalid;
}

/** Prints whether each application that runs at a site could leave it. Exits with code 1 unless all could. */
export async function showSiteReadiness(
  context: CommandContext,
  selection: GroupOptions,
  options: ReadyOptions,
): Promise<number> {
  const { terminal } = context;
  const { moves } = await selectMoves(context, selection);
  const cluster = await context.openCluster();
  const leaving = moves.filter(({ application, to }) => application.status?.activeSite !== to);
  let done = 0;
  const check = async ({ application: { metadata }, to }: Move): Promise<ApplicationVerdict> => {
    const { name, namespace = '' } = metadata;
    const own = [inNamespace(context, namespace), { ...cluster, namespace }] as const;
    try {
      const plan = await getCurrentPlan(...own, movePlanName(name, to), { isQuiet: true });
      const isDue = options.now === true && plan.status?.currentExecution === undefined;
      const { application } = await readApplicationVerdict(
        cluster.kube,
        isDue ? await evaluateNow(...own, plan) : plan,
      );
      if (application === undefined) throw new CliError('it has been deleted, or does not own its plan');
      return application;
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      return { namespace, name, status: 'False', reason: 'NotEvaluated', message: error.message, gaps: [] };
    } finally {
      done += 1;
    }
  };
  const verdicts = await withProgress(
    terminal,
    () => `checked ${done} of ${countOf(leaving.length, 'application')}`,
    () => mapWithLimit(leaving, CONCURRENT_CHECKS, check),
  );
  if (options.output !== undefined) await printValue(terminal, { applications: verdicts }, options.output);
  else for (const line of renderVerdicts(verdicts)) terminal.out(line);
  const ready = verdicts.filter(({ status }) => status === 'True').length;
  const away = moves.length - leaving.length;
  terminal.note(
    `${ready} of ${countOf(leaving.length, 'application')} can leave ${selection.from}${away === 0 ? '' : `; ${away} more run at their other site`}`,
  );
  return ready === leaving.length ? EXIT.ok : EXIT.invalid;
}

/** With `--now`, a line has just announced the wait. */
function describeWait({ now }: CommandContext, options: ReadyOptions): () => string | undefined {
  const began = now();
  let reported = options.now === true ? began : -Infinity;
  return () => {
    if (now() - reported < PROGRESS_MS) return undefined;
    reported = now();
    return `waiting for the bridge and a worker (${formatDuration(reported - began)})`;
  };
}

async function readCheckedPlan(
  context: CommandContext,
  { kube, namespace }: ClusterConnection,
  name: string,
): Promise<DRPlan> {
  return assertHasChecks(context, await getObject(kube, 'DRPlan', namespace, name, context.formatCommand));
}

function assertHasChecks(context: CommandContext, plan: DRPlan): DRPlan {
  const { name } = plan.metadata;
  if (hasReadinessChecks(plan.spec)) return plan;
  const effects = findEffectsHold(plan.status);
  if (effects?.status === 'False')
    throw new CliError(oneLine(`plan "${name}" is not ready: ${effects.reason}: ${effects.message}`), {
      exitCode: EXIT.invalid,
    });
  throw new CliError(`plan "${name}" has no readiness checks`, {
    hints: [
      plan.spec.readiness === undefined
        ? 'to enable them, add "readiness: {}" to its spec'
        : 'to enable them, add "interval: 30m" to its spec.readiness',
      `to check it once: ${context.formatCommand(`preflight ${name}`)}`,
    ],
  });
}

/** Requests an evaluation, and returns the plan once it has the result. */
async function evaluateNow(
  context: CommandContext,
  cluster: ClusterConnection,
  first: DRPlan,
): Promise<DRPlan> {
  const { now, formatCommand } = context;
  const { name } = first.metadata;
  let plan = await requestEvaluation(context, cluster, first);
  const began = now();
  while (!isAnswered(plan)) {
    if (now() - began > READINESS_TIMEOUT_MS) {
      throw new CliError(`the evaluation of plan "${name}" has no result after 15 minutes`, {
        hints: [`check that a bridge and a worker are running: ${formatCommand('status')}`],
      });
    }
    await sleep(POLL_MS);
    plan = await readCheckedPlan(context, cluster, name);
    assertNotLocked(plan);
  }
  return plan;
}

/** Sets the plan's annotation, or has the bridge copy it from a preview if the user may not patch the plan. */
async function requestEvaluation(
  context: CommandContext,
  cluster: ClusterConnection,
  plan: DRPlan,
): Promise<DRPlan> {
  const { kube, namespace } = cluster;
  const { name } = plan.metadata;
  const annotations = { [CHECK_READINESS_ANNOTATION]: randomUUID() };
  try {
    return await kube.patch<DRPlan>(
      keyFor('DRPlan', namespace, name),
      { metadata: { annotations } },
      { kind: 'merge' },
    );
  } catch (error) {
    if (!isForbidden(error)) throw error;
  }
  if (plan.status?.phase === 'Invalid') {
    // Admission rejects a preview of such a plan.
    throw new CliError(`plan "${name}" is Invalid, so it is not ready`, {
      hints: [`see why: ${context.formatCommand(`describe plan/${name}`)}`],
      exitCode: EXIT.invalid,
    });
  }
  const spec = { planRef: name, params: plan.spec.readiness?.params, reason: 'readiness check' };
  const preview = await runPreview(context, cluster, { spec, annotations });
  const requested = await readCheckedPlan(context, cluster, name);
  if (requestOf(requested) !== requestOf(plan)) return requested;
  throw new CliError(`the bridge did not start a check of plan "${name}"; ${describePreviewEnd(preview)}`);
}

const requestOf = ({ metadata }: DRPlan): string | undefined =>
  metadata.annotations?.[CHECK_READINESS_ANNOTATION];

/** If another user has replaced the request, the answer to theirs is new enough. */
function isAnswered(plan: DRPlan): boolean {
  const { readiness, effectsCheck } = plan.status ?? {};
  if (findRecoveryReady(plan)?.reason !== 'PlanExecuted') return readiness?.request === requestOf(plan);
  // The bridge checks no effects on a standby, or if no execution is in effect.
  return effectsCheck === undefined || effectsCheck.request === requestOf(plan);
}

function assertNotLocked({ metadata, status }: DRPlan): void {
  if (status?.currentExecution === undefined) return;
  throw new CliError(
    `plan "${metadata.name}" cannot be checked while execution "${status.currentExecution.name}" is running`,
    { hints: ['the bridge checks the plan again after the run; omit --now to see the last result'] },
  );
}
