import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../../../api/core/duration.js';
import {
  CHECK_READINESS_ANNOTATION,
  findRecoveryReady,
  hasReadinessChecks,
} from '../../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { isForbidden } from '../../../../kube/error.js';
import { READINESS_TIMEOUT_MS } from '../../../../workflows/plan/contract/readiness.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { oneLine } from '../../core/render/text.js';
import { parsePlanArgument } from '../name-argument.js';
import { describePreviewEnd, runPreview } from '../preview.js';
import { describeReadiness } from '../render/readiness.js';
import { getObject, keyFor } from '../resources.js';
import { findEffectsHold } from '../../../../api/plan/read-back/names.js';
import { describeGaps, readGaps } from './ready-gaps.js';

/** Options of `drover ready`. */
export interface ReadyOptions {
  now?: boolean;
  output?: OutputFormat;
}

const POLL_MS = 300;
const PROGRESS_MS = 15_000;

/** Prints a plan's readiness checks. Exits with code 1 unless the plan is ready. */
export async function showReadiness(
  context: CommandContext,
  text: string,
  options: ReadyOptions,
): Promise<number> {
  const name = parsePlanArgument(text);
  const { terminal } = context;
  const cluster = await context.openCluster();
  const read = (): Promise<DRPlan> => readCheckedPlan(context, cluster, name);
  let plan = await read();
  if (options.now === true) plan = await evaluateNow(context, cluster, { plan, read });
  const condition = findRecoveryReady(plan);
  const gaps = await readGaps(cluster, plan, { isFresh: options.now === true });
  if (options.output === undefined) {
    for (const line of describeReadiness(plan, { style: terminal.outStyle, now: context.now() }))
      terminal.out(line);
    for (const line of describeGaps(gaps)) terminal.out(line);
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
        gaps: gaps.length === 0 ? undefined : gaps,
        effects: findEffectsHold(plan.status),
      },
      options.output,
    );
  }
  const isUndone = findEffectsHold(plan.status)?.status === 'False';
  return condition?.status === 'True' && !isUndone && gaps.length === 0 ? EXIT.ok : EXIT.invalid;
}

async function readCheckedPlan(
  context: CommandContext,
  { kube, namespace }: ClusterConnection,
  name: string,
): Promise<DRPlan> {
  const plan = await getObject(kube, 'DRPlan', namespace, name, context.formatCommand);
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
  { plan: first, read }: { plan: DRPlan; read: () => Promise<DRPlan> },
): Promise<DRPlan> {
  const { terminal, now, formatCommand } = context;
  const { name } = first.metadata;
  assertNotLocked(first);
  terminal.note(`checking plan ${cluster.namespace}/${name}`);
  let plan = await requestEvaluation(context, cluster, first);
  const began = now();
  let reported = began;
  while (!isAnswered(plan)) {
    if (now() - began > READINESS_TIMEOUT_MS) {
      throw new CliError(`the evaluation of plan "${name}" has no result after 15 minutes`, {
        hints: [`check that a bridge and a worker are running: ${formatCommand('status')}`],
      });
    }
    if (now() - reported >= PROGRESS_MS) {
      reported = now();
      terminal.note(`waiting for the bridge and a worker (${formatDuration(reported - began)})`);
    }
    await sleep(POLL_MS);
    plan = await read();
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
