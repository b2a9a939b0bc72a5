/** Combines the outcomes of a command in several pods into the result of an attempt (S11.2). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { isRepeatable } from '../../../../api/plan/actions/exec.js';
import { MAX_UNCONFIRMED_STOPS } from '../../../../api/plan/schema/outage.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import type { CommandResult, PodOutcome } from './command-result.js';
import { hasEffect } from './command-result.js';

const MAX_NAMED = 20;
const MAX_EXPLAINED = 3;

/** The action goes on while any pod may still be reached. */
const PRECEDENCE: readonly CommandResult['kind'][] = ['interrupted', 'retry', 'failed'];
/** A poll or a read would run again in a pod where it has failed for good, and could then hide that. */
const PRECEDENCE_OF_CHECKS: typeof PRECEDENCE = ['failed', 'interrupted', 'retry'];

const formatPods = (outcomes: readonly PodOutcome[]): string =>
  formatTruncatedList(
    outcomes.map(({ pod }) => pod),
    MAX_NAMED,
  );

export function combineOutcomes(
  outcomes: readonly PodOutcome[],
  { exec, isConcurrent }: { exec: ExecAction; isConcurrent: boolean },
): CommandResult {
  const last = outcomes.at(-1);
  if (last === undefined) throw new Error('a command has no container');
  if (outcomes.length === 1) return last.result;
  const done = outcomes.filter(({ result }) => result.kind === 'succeeded');
  const open = outcomes.filter((outcome) => !done.includes(outcome));
  const precedence = exec.until !== undefined || exec.readOnly === true ? PRECEDENCE_OF_CHECKS : PRECEDENCE;
  const [main] = precedence.flatMap((kind) => open.find(({ result }) => result.kind === kind)?.result ?? []);
  const outputs = combineOutputs(outcomes);
  if (main === undefined || main.kind === 'succeeded')
    return { kind: 'succeeded', outputs, message: `${exec.command[0]} succeeded in ${formatPods(done)}` };
  const message = [
    ...(done.length === 0 ? [] : [`it succeeded in ${formatPods(done)}`]),
    ...(open.length === 1 ? [] : [`it did not succeed in ${formatPods(open)}`]),
    ...open.slice(0, MAX_EXPLAINED).map(({ result }) => result.message ?? 'no result'),
  ].join('; ');
  if (exec.readOnly === true || !outcomes.some(({ result }) => hasEffect(result)))
    return { ...main, message, outputs };
  const isUnknown = open.some(({ result }) => 'effect' in result && result.effect === 'Unknown');
  const known = { message, outputs, effect: isUnknown ? 'Unknown' : 'Done' } as const;
  if (main.kind !== 'retry') return { ...main, ...known };
  return isConcurrent || isRepeatable(exec)
    ? { ...main, ...known, round: 'Unclear' }
    : { kind: 'failed', reason: main.reason, ...known };
}

/** If a pod refuses the command, the outputs still show that it has run in another. */
function combineOutputs(outcomes: readonly PodOutcome[]): ActionOutputs | undefined {
  const all = outcomes.flatMap(({ result }) => result.outputs ?? []);
  const exec = all.findLast((outputs) => outputs.exec !== undefined)?.exec;
  const places = all.flatMap(({ stopUnconfirmed = [] }) => stopUnconfirmed).slice(0, MAX_UNCONFIRMED_STOPS);
  return all.length === 0
    ? undefined
    : { ...(exec && { exec }), ...(places.length > 0 && { stopUnconfirmed: places }) };
}
