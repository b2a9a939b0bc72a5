/** Runs a command that may be repeated: once in each attempt, or until its condition holds (S11.3). */
import { formatDuration } from '../../../../api/core/duration.js';
import { quoteCondition } from '../../../../api/core/expressions/cel.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { MAX_RECORDED_PODS } from '../../../../api/plan/actions/exec-limits.js';
import { pollIntervalOf } from '../../../../api/plan/actions/poll.js';
import { KubeError } from '../../../../kube/error.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import { createPacedReporter } from '../../attempt/paced-reports.js';
import type { CommandResult, PodOutcome } from './command-result.js';
import { hasEffect, withOutputs } from './command-result.js';
import type { CommandAttempt } from './command.js';
import { concludeOutcomes, prepareCommand, runCommand } from './command.js';
import { withFailureOutput } from './failure-output.js';
import { recordPods } from './recorded-pods.js';

interface Pass {
  result: CommandResult;
  outcomes: PodOutcome[];
}

export async function runRepeatable(exec: ExecAction, attempt: CommandAttempt): Promise<CommandResult> {
  const { run, listReached } = createPasses(exec, attempt);
  const { until } = exec;
  const { result, outcomes } = await (until === undefined ? run() : poll(run, { ...exec, until }, attempt));
  return withFailureOutput(
    withOutputs(result, recordPods(exec, listReached(result), attempt)),
    outcomes,
    attempt,
  );
}

const listPods = (outcomes: readonly PodOutcome[], test: (result: CommandResult) => boolean): string[] =>
  outcomes.filter(({ result }) => test(result)).map(({ pod }) => pod);

/** The memo tells the next attempt which pods were reached, and in which the command need not run again. */
function createPasses(
  exec: ExecAction,
  attempt: CommandAttempt,
): { run: () => Promise<Pass>; listReached: (result: CommandResult) => string[] } {
  const recall = (field: string): string[] => String(attempt.remembered?.[field] ?? '').match(/\S+/g) ?? [];
  const reached = new Set(recall('reached'));
  // With one pod at a time, a retry looks for the pod that accepts the command, such as the leader.
  const refused = new Set(recall('refused'));
  const isRefusal = (result: CommandResult): boolean =>
    exec.select !== 'All' && result.kind === 'retry' && (result.outputs?.exec?.exitCode ?? 0) !== 0;
  const earlier = [
    ...recall('done').map((pod): PodOutcome => ({ pod, result: { kind: 'succeeded' } })),
    ...recall('failed').map((pod): PodOutcome => {
      const message = `an earlier attempt has failed in ${pod}`;
      return { pod, result: { kind: 'failed', reason: 'CommandFailed', message, effect: 'Done' } };
    }),
  ];
  let isTooMany = false;
  const remember = (pods: Iterable<string>, ended: readonly PodOutcome[]): void => {
    if (exec.pod.selector === undefined || exec.readOnly === true || isTooMany) return;
    attempt.remember({
      reached: [...new Set(pods)].join(' '),
      refused: [...refused].join(' '),
      done: listPods(ended, ({ kind }) => kind === 'succeeded').join(' '),
      failed: listPods(ended, (result) => result.kind === 'failed' && hasEffect(result)).join(' '),
    });
  };
  async function run(): Promise<Pass> {
    const prepared = await prepareCommand(exec, attempt);
    if ('kind' in prepared) return { result: prepared, outcomes: [] };
    const names = prepared.containers.map(({ pod }) => pod.name);
    isTooMany ||= names.length > MAX_RECORDED_PODS;
    // If the worker is lost, the command may have run in any of them.
    if (names.some((name) => !reached.has(name))) remember([...reached, ...names], earlier);
    const outcomes = await runCommand(prepared, attempt, { earlier });
    for (const { pod, result } of outcomes)
      if (hasEffect(result)) (isRefusal(result) ? refused : reached).add(pod);
    const result = concludeOutcomes(outcomes, prepared);
    if (result.kind !== 'succeeded' && exec.until === undefined)
      remember(reached, prepared.isConcurrent ? outcomes : []);
    return { result, outcomes };
  }
  return {
    run,
    listReached: ({ kind }) => (isTooMany ? [] : [...reached, ...(kind === 'succeeded' ? [] : refused)]),
  };
}

/** The timeout covers all attempts. An attempt that starts after it still runs the command once. */
async function poll(
  run: () => Promise<Pass>,
  exec: ExecAction & { until: string },
  attempt: CommandAttempt,
): Promise<Pass> {
  const { signal, task, identity, elapsedMs = 0 } = attempt;
  const end = Date.now() + task.timeoutMs - elapsedMs;
  const report = createPacedReporter(attempt);
  const condition = quoteCondition(exec.until);
  let known: Pick<CommandResult, 'outputs'> & { effect: 'None' | 'Done' | 'Unknown' } = { effect: 'None' };
  const lostIn = new Set<string>();
  let last: Pass | undefined;
  const describeLast = (): string => `the last: ${last?.result.message ?? 'no result'}`;
  do {
    const pass = await run().catch((error: unknown): Pass => {
      if (signal.aborted) return { result: { kind: 'interrupted', effect: 'None' }, outcomes: [] };
      if (!(error instanceof KubeError)) throw error;
      return { result: fromKubeError(error, { identity, effect: 'None' }), outcomes: [] };
    });
    const { result } = pass;
    if (result.kind === 'succeeded') return { ...pass, result: withOutputs(result, known.outputs ?? {}) };
    for (const place of result.outputs?.stopUnconfirmed ?? []) lostIn.add(place);
    if (lostIn.size > 0) known = { effect: 'Unknown', outputs: { stopUnconfirmed: [...lostIn] } };
    else if (hasEffect(result) && known.effect === 'None') known = { effect: 'Done' };
    if (result.kind === 'failed') return { ...pass, result: { ...result, ...known } };
    // A command that the timeout cut short shows less than the one before it.
    if (result.kind === 'retry' || last === undefined) last = pass;
    report(`waiting for ${condition}; ${describeLast()}`);
    await sleepUnlessAborted(Math.min(pollIntervalOf(exec), end - Date.now()), signal);
  } while (Date.now() < end && !signal.aborted);
  if (signal.aborted && signal.reason !== 'timeout')
    return { result: { kind: 'interrupted', ...known }, outcomes: [] };
  const message = `${condition} did not hold within ${formatDuration(task.timeoutMs)}; ${describeLast()}`;
  return { result: { kind: 'failed', reason: 'Timeout', message, ...known }, outcomes: last.outcomes };
}
