/** Sends the requests of an evacuation as dry runs (P28.8). */
import { countOf, describeListScope } from '../../../../../api/core/text.js';
import { describeDoubt } from '../../../../../api/placement/move.js';
import type { PlacementAction } from '../../../../../api/placement/recorded-plan.js';
import { explainEmptySelection, MAX_CONCURRENT_REQUESTS } from '../../../../../api/placement/selection.js';
import {
  softenedFinding,
  acceptedFinding,
  problemFinding,
  warningFinding,
  type PreflightFinding,
} from '../../../../core/finding.js';
import type { Attempt } from '../../../attempt/handler.js';
import { readClusterHealth, readPlacements } from './hub.js';
import { describeProblems, type ApplicationProgress } from './progress.js';
import { createRequestSender } from './requests.js';
import { evaluateSelection, renderEvacuationSelection } from './selection.js';

export async function preflightEvacuation(
  attempt: Attempt,
  action: PlacementAction,
): Promise<PreflightFinding> {
  // A preflight that runs out of time is a problem, which would keep a gated plan from moving anything.
  const stopAt = Date.now() + attempt.task.timeoutMs / 2;
  const selection = renderEvacuationSelection(attempt, action);
  const { from, scope } = selection;
  const controls = await readPlacements(attempt, scope, new Map());
  const message = explainEmptySelection([...controls.values()], scope, from);
  if (message !== undefined) return problemFinding({ reason: 'NothingSelected', message });
  const { unavailable, unreadable } = await readClusterHealth(attempt, [...controls.values()], from);
  const all = evaluateSelection(selection, { controls, recorded: new Map(), unavailable });
  const sender = createRequestSender(attempt, { dryRun: true });
  const due = sender.listDue(all);
  while (due.length > 0 && Date.now() < stopAt) await sender.send(due.splice(0, MAX_CONCURRENT_REQUESTS));
  const gaps = [
    ...(due.length === 0 ? [] : [`there was no time to try ${countOf(due.length, 'request')}`]),
    ...(unreadable.length === 0
      ? []
      : [`the availability of the clusters is unknown: grant ${attempt.identity} get on managedclusters`]),
  ];
  return toFinding(
    sender.addFailures(all).map(warnIfUnprotected),
    `${describeListScope(scope)} can leave ${from}`,
    gaps,
  );
}

function warnIfUnprotected(one: ApplicationProgress): ApplicationProgress {
  // No peer is ready during a test, and the warning about the promotion matters more.
  if (one.promotesTest === true) return one;
  const warning =
    one.stage === 'queued' && one.request && describeDoubt(one.request.control, one.request.move);
  return warning ? { ...one, warning } : one;
}

/** Only warns while some application can move, because a gate must not hold back the others. */
function toFinding(
  all: readonly ApplicationProgress[],
  claim: string,
  gaps: readonly string[],
): PreflightFinding {
  const ready = all.filter(({ message }) => message === undefined).length;
  const problems = describeProblems(all);
  const message = [`${ready} of ${countOf(all.length, 'application')} ${claim}`, ...gaps, ...problems].join(
    '; ',
  );
  if (ready < all.length)
    return all.every(({ stage }) => stage === 'leftOut')
      ? problemFinding({ reason: 'NotAllMoved', message })
      : warningFinding('failed', 'NotAllMoved', message);
  if (gaps.length > 0)
    return softenedFinding('notChecked', 'NotYetDecidable', { reason: 'NotChecked', message });
  return problems.length > 0
    ? softenedFinding('passed', 'PlacementDoubt', { reason: 'Warning', message })
    : acceptedFinding(message);
}
