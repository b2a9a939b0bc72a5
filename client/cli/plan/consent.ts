/** The flag `--accept`, and the command that accepts what an execution lacks (S16.10). */
import { describeProblems } from '../../../api/core/problem.js';
import { printable } from '../../../api/core/text.js';
import { describeRisk, MAX_ACCEPT_ENTRIES, mergeRisks } from '../../../api/plan/consent.js';
import { buildConsentedSpec, listOpenRisks } from '../../../api/plan/runs/consented-spec.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { listRevertFlags } from '../../../api/plan/undo/revert-choices.js';
import { checkAccept } from '../../../api/plan/validate/consent.js';
import { KEPT_WITHOUT_CONSENT } from '../../../api/plan/view/consent-operations.js';
import { isCopied } from '../../../api/plan/view/repeat.js';
import { usageError } from '../core/cli-error.js';
import { quoteShellWord } from '../core/context.js';
import { oneLine } from '../core/render/text.js';

/** @throws CliError if an entry is malformed, or does not apply to the operation */
export function parseAccept(
  given: readonly string[] | undefined,
  operation: DRPlanExecutionSpec['operationType'],
): string[] | undefined {
  if (given === undefined) return undefined;
  const entries = mergeRisks(given);
  const problems = checkAccept(entries, '', operation).map((one) => ({ ...one, path: '--accept' }));
  if (problems.length > 0)
    throw usageError(describeProblems(problems), 'copy the entries from the refusal or the dry run');
  if (entries.length > MAX_ACCEPT_ENTRIES)
    throw usageError(`--accept has ${entries.length} entries`, `pass at most ${MAX_ACCEPT_ENTRIES}`);
  return entries;
}

/** The lines of a confirmation. */
export const listAcceptFacts = ({
  accept = [],
}: Pick<DRPlanExecutionSpec, 'accept'>): (readonly [string, string])[] =>
  accept.map((entry) => ['accepts', `${printable(entry)}  ${describeRisk(entry)}`]);

export interface ConsentAdvice {
  /** Without the name of the CLI. */
  command?: string | undefined;
  notes: string[];
}

/** @returns undefined if the execution lacks no consent */
export function adviseOnConsent(execution: DRPlanExecution): ConsentAdvice | undefined {
  const open = listOpenRisks(execution);
  if (open.length === 0) return undefined;
  const spec = buildConsentedSpec(execution);
  if (spec === undefined) return adviseWithoutSpec(execution, open);
  const hasKept = spec.operationType === 'Revert' && execution.status?.phase === 'Succeeded';
  const { command, notes } = adviseOnSpec(spec);
  return { command, notes: [...(hasKept ? [KEPT_WITHOUT_CONSENT] : []), ...notes] };
}

export function adviseOnSpec(spec: DRPlanExecutionSpec): ConsentAdvice {
  const words = listCommandWords(spec);
  // A word that the terminal would show differently cannot be copied from it.
  if (words?.every((word) => word === oneLine(word)) === true)
    return { command: words.map(quoteShellWord).join(' '), notes: [] };
  const accept = JSON.stringify(spec.accept);
  return {
    notes: [`No command can repeat this execution, so create one with the same spec and accept: ${accept}`],
  };
}

function adviseWithoutSpec(execution: DRPlanExecution, open: readonly string[]): ConsentAdvice {
  const { phase, stageStatuses } = execution.status ?? {};
  const other =
    phase === 'Succeeded'
      ? listActionStatuses(stageStatuses).find(
          ({ outputs }) => outputs?.unaccepted && outputs.planExecutionRef,
        )?.outputs?.planExecutionRef
      : nestingOf(execution)?.parent;
  if (other !== undefined)
    return { command: `explain ${other.name}`, notes: [`Execution "${other.name}" needs the consent.`] };
  const flags = open.map((entry) => `--accept ${quoteShellWord(entry)}`).join(' ');
  return { notes: [`This run cannot repeat the step. Do it by hand, or give the plan's next run ${flags}`] };
}

const toFlags = (flag: string, values: readonly (string | undefined)[] = []): string[] =>
  values.flatMap((value) => (value === undefined ? [] : [flag, value]));

/** @returns undefined if a field has no flag, or if a parameter may be a secret */
function listCommandWords(spec: DRPlanExecutionSpec): string[] | undefined {
  const { revertExecutionRef, continueExecutionRef, runMode, params = [], approval } = spec;
  const reason = toFlags('--reason', [spec.reason && printable(spec.reason)]);
  if (revertExecutionRef !== undefined) {
    const flags = listRevertFlags({ ...spec, skip: spec.skipActions, overwrite: spec.overwriteActions });
    const fits = params.length === 0 && runMode !== 'Emergency';
    return fits ? ['revert', revertExecutionRef, ...flags, ...reason] : undefined;
  }
  const common = [...toFlags('--accept', spec.accept), ...reason];
  if (continueExecutionRef !== undefined)
    return [
      'continue',
      continueExecutionRef,
      ...toFlags('--repeat', spec.repeatActions),
      ...(spec.inThisCluster === true ? ['--in-this-cluster'] : []),
      ...common,
    ];
  if (!params.every(isCopied) || Object.keys(approval ?? {}).length > 1) return undefined;
  const values = toFlags(
    '-p',
    params.map(({ name, default: fallback, value = fallback }) =>
      value === undefined ? undefined : `${name}=${String(value)}`,
    ),
  );
  const flags = [
    ...toFlags('--mode', [spec.mode]),
    ...(spec.rerun === undefined ? [] : ['--rerun']),
    ...toFlags('--approver', approval?.approvers.users),
    ...toFlags('--approver-group', approval?.approvers.groups),
  ];
  return ['run', spec.planRef, ...values, ...toFlags('--run-mode', [runMode]), ...flags, ...common];
}
