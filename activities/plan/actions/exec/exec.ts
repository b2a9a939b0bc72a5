/** The handler of Exec actions (S11.1). */
import { formatDuration } from '../../../../api/core/duration.js';
import { quoteCondition } from '../../../../api/core/expressions/cel.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { isRepeatable } from '../../../../api/plan/actions/exec.js';
import { pollIntervalOf } from '../../../../api/plan/actions/poll.js';
import { KubeError } from '../../../../kube/error.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import type { EgressPolicy } from '../../../core/egress.js';
import { untriedFinding } from '../../../core/finding.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult, PreflightHandler } from '../../attempt/handler.js';
import { createPacedReporter } from '../../attempt/paced-reports.js';
import { toPodFinding } from '../../pods/pod-access.js';
import { runAtMostOnce, settleCommand } from './at-most-once.js';
import type { CommandResult } from './command-result.js';
import type { PreparedCommand } from './command.js';
import { hasEffect, prepareCommand, renderCommand, runCommand } from './command.js';

export function createExecHandler(egress: EgressPolicy): PreflightHandler {
  return {
    async run(attempt) {
      const { exec } = attempt.action;
      if (exec === undefined) return NO_BLOCK;
      const prepare = (): Promise<PreparedCommand | CommandResult> =>
        prepareCommand(exec, { ...attempt, egress });
      if (!isRepeatable(exec)) return runAtMostOnce(prepare, attempt);
      const run = async (): Promise<CommandResult> => {
        const prepared = await prepare();
        return 'kind' in prepared ? prepared : runCommand(prepared, attempt);
      };
      return exec.until === undefined ? run() : pollCommand(run, { ...exec, until: exec.until }, attempt);
    },
    async settle(attempt) {
      const { exec } = attempt.action;
      if (exec === undefined) return NO_BLOCK;
      if (!isRepeatable(exec)) return settleCommand(attempt);
      return {
        kind: 'failed',
        reason: 'Interrupted',
        message: 'it is unknown whether the command ran',
        effect: exec.readOnly === true ? 'None' : 'Unknown',
      };
    },
    undo: () =>
      Promise.resolve({
        kind: 'skipped',
        reason: 'NoRollback',
        message: 'an Exec action without a rollback cannot be undone; add a rollback to the action',
      }),
    async inspect(attempt) {
      const { exec } = attempt.action;
      const rendered = exec === undefined ? NO_BLOCK : await renderCommand(exec, { ...attempt, egress });
      return 'kind' in rendered
        ? toPodFinding(rendered)
        : untriedFinding('the command is not run during preflight; its container is running');
    },
  };
}

const NO_BLOCK = refuseAction('InvalidAction', 'the action has no "exec" block');

/** The timeout covers all attempts. An attempt that starts after it still runs the command once. */
async function pollCommand(
  run: () => Promise<CommandResult>,
  exec: ExecAction & { until: string },
  attempt: Attempt,
): Promise<AttemptResult> {
  const { signal, task, identity, elapsedMs = 0 } = attempt;
  const end = Date.now() + task.timeoutMs - elapsedMs;
  const report = createPacedReporter(attempt);
  const condition = quoteCondition(exec.until);
  let known: Pick<CommandResult, 'outputs'> & { effect: 'None' | 'Done' | 'Unknown' } = { effect: 'None' };
  const lostIn = new Set<string>();
  let last: string | undefined;
  do {
    const result = await run().catch((error: unknown): CommandResult => {
      if (signal.aborted) return { kind: 'interrupted', effect: 'None' };
      if (error instanceof KubeError) return fromKubeError(error, { identity, effect: 'None' });
      throw error;
    });
    if (result.kind === 'succeeded') return { ...result, outputs: { ...result.outputs, ...known.outputs } };
    for (const place of result.outputs?.stopUnconfirmed ?? []) lostIn.add(place);
    if (lostIn.size > 0) known = { effect: 'Unknown', outputs: { stopUnconfirmed: [...lostIn] } };
    else if (hasEffect(result) && known.effect === 'None') known = { effect: 'Done' };
    if (result.kind === 'failed') return { ...result, ...known };
    // A command that the timeout cut short shows less than the one before it.
    if (result.kind === 'retry' || last === undefined) last = result.message ?? 'no result';
    report(`waiting for ${condition}; the last: ${last}`);
    await sleepUnlessAborted(Math.min(pollIntervalOf(exec), end - Date.now()), signal);
  } while (Date.now() < end && !signal.aborted);
  if (signal.aborted && signal.reason !== 'timeout') return { kind: 'interrupted', ...known };
  return {
    kind: 'failed',
    reason: 'Timeout',
    message: `${condition} did not hold within ${formatDuration(task.timeoutMs)}; the last: ${last}`,
    ...known,
  };
}
