/** How the preflight of an Emergency run treats steps whose failure is tolerated (O4.9). */
import { parseDuration } from '../../../api/core/duration.js';
import { asWarning } from '../../../api/core/warning.js';
import { predictWithoutOutputs } from '../../../api/plan/forecast/missing-outputs.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action } from '../../../api/plan/types.js';
import type { PreflightFinding } from '../../core/finding.js';

/** The check of a tolerated step cannot stop the run, so it must not delay it for long. */
const MAX_TOLERATED_MS = 3_000;

export const isTolerated = ({ emergency }: Action, { runMode }: Snapshot): boolean =>
  runMode === 'Emergency' && emergency?.tolerateFailure === true;

export const toleratedCheckMs = ({ emergency }: Action): number =>
  Math.min(MAX_TOLERATED_MS, parseDuration(emergency?.timeout ?? '') ?? Infinity);

export const tolerate = (finding: PreflightFinding): PreflightFinding =>
  finding.level === 'problem'
    ? {
        ...finding,
        level: 'warning',
        verdict: 'failed',
        message: asWarning('ToleratedInEmergency', `an Emergency run tolerates this: ${finding.message}`),
      }
    : finding;

export function warnOfToleratedOutputs(
  body: ActionBody,
  siblings: readonly Action[],
  snapshot: Snapshot,
): PreflightFinding[] {
  const tolerated = new Set(
    siblings.filter((action) => isTolerated(action, snapshot)).map(({ name }) => name),
  );
  if (tolerated.size === 0 || tolerated.has(body.action.name)) return [];
  const fate = predictWithoutOutputs(body, tolerated, snapshot);
  if (fate.kind !== 'fails' && fate.kind !== 'mayFail') return [];
  const message = `reads an output of action "${fate.source}", which has none if its failure is tolerated; add a default, or the condition phases["${fate.source}"] == "Succeeded"`;
  return [{ level: 'warning', reason: 'UndefinedOutput', message: asWarning('UndefinedOutput', message) }];
}
