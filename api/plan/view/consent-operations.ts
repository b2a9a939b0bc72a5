/** Offers the entries of `accept` as boxes to tick (S16.10). */
import type { ViewInput, ViewInputs, ViewOperation, ViewTable } from '../../core/view/model.js';
import { optionalText, readListInput, toTables } from '../../core/view/parts.js';
import { describeRisk, mergeRisks } from '../consent.js';
import { buildConsentedSpec, listOpenRisks } from '../runs/consented-spec.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../types.js';
import { describeNewExecution, readRunAccount } from './new-execution.js';

export const ACCEPT_INPUT = 'accept';

export const KEPT_WITHOUT_CONSENT =
  'If you do nothing, what the revert has kept stays in place, and Drover does not delete it later.';

export function toAcceptInputs(entries: readonly string[], isRequired = false): ViewInput[] {
  if (entries.length === 0) return [];
  const choices = mergeRisks(entries).map((value) => ({ value, description: describeRisk(value) }));
  return [{ name: ACCEPT_INPUT, type: 'acknowledgements', isRequired, isPerChoice: true, choices }];
}

/** Adds the ticked entries to those that the spec has. */
export function readAcceptInput(
  inputs: ViewInputs,
  { accept }: Pick<DRPlanExecutionSpec, 'accept'>,
): Pick<DRPlanExecutionSpec, 'accept'> {
  const ticked = readListInput(inputs, ACCEPT_INPUT);
  return ticked.length === 0 ? {} : { accept: mergeRisks(accept, ticked) };
}

/** Reverts and continuations have the boxes in their own operations. */
export function listConsentedRuns(execution: DRPlanExecution): ViewOperation[] {
  const consented = buildConsentedSpec(execution);
  if (consented?.operationType !== 'Execute' || consented.continueExecutionRef !== undefined) return [];
  const spec = { ...consented, accept: execution.spec.accept };
  return [
    {
      id: 'run-accepting',
      label: 'Accept and run again',
      description:
        'A new execution runs the plan with the same settings, and takes the risks that you accept.',
      inputs: [...toAcceptInputs(listOpenRisks(execution), true), optionalText('reason')],
      isDangerous: true,
      ...describeNewExecution({
        spec,
        account: readRunAccount(execution),
        readInputs: (inputs) => readAcceptInput(inputs, spec),
      }),
    },
  ];
}

export const listUnacceptedTables = ({ status }: DRPlanExecution): ViewTable[] =>
  toTables({
    id: 'unaccepted',
    title: 'Not accepted',
    columns: ['Entry', 'Details'],
    rows: (status?.unaccepted ?? []).map((entry) => ({ cells: [entry, describeRisk(entry)] })),
  });
