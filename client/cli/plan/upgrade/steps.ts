/**
 * Changes between releases that block a downgrade while a run is active, because an older build cannot resume what the
 * newer one started. The changelog refers to each one by ID in its downgrade notes.
 */
import { compareVersions, parseVersion } from '../../../../local/binaries/program-version.js';
import type { LiveRun } from './live-runs.js';

export interface BreakingChange {
  /** The ID used in the changelog. */
  id: string;
  /** The first release that includes the change. */
  since: string;
  /** Reports whether the change prevents a downgrade for this active run. */
  concerns: (run: LiveRun) => boolean;
  /** What would happen to the run after a downgrade. */
  harm: string;
}

/** Reports whether a bridge of version 0.1.0 or later started the run. Earlier bridges did not record their version. */
const isStartedByVersionedBridge = ({ release, isSealed }: LiveRun): boolean =>
  release !== undefined || isSealed;

/** Append new changes here and to the changelog. Keep each one as long as a downgrade past its release is supported. */
export const BREAKING_CHANGES: readonly BreakingChange[] = [
  {
    id: 'seals',
    since: '0.1.0',
    concerns: ({ isSealed }) => isSealed,
    harm: 'an older build does not verify seals: it executes whatever is written to Temporal',
  },
  {
    id: 'queues',
    since: '0.1.0',
    concerns: isStartedByVersionedBridge,
    harm: 'an older build does not poll the task queues for waits and urgent work: the run stalls with NoWorker',
  },
  {
    id: 'envelope',
    since: '0.1.0',
    concerns: isStartedByVersionedBridge,
    harm: 'an older bridge cannot read updates in envelopes: the status stops updating, and the result is never written',
  },
  {
    id: 'compression',
    since: '0.1.0',
    // There is no way to tell whether an encrypted input is compressed.
    concerns: ({ inputEncoding }) => inputEncoding !== undefined && inputEncoding !== 'json/plain',
    harm: 'an older worker cannot read a compressed input: the run stalls',
  },
  {
    id: 'runbooks',
    since: '0.2.0',
    concerns: ({ revision }) => revision !== undefined,
    harm: 'an older build rejects a run that uses outputs, polls, auth, selectors, forEach, steering or emergency settings: it fails with NotSealed',
  },
  {
    id: 'ordering',
    since: '0.3.0',
    // A run that has not recorded the patch `skips-keep-order` yet can still do so after the check.
    concerns: ({ build }) => !(build?.isPinned === true && /^0\.[12]\./.test(build.buildId)),
    harm: 'an older worker cannot continue a run once it has kept its order across a skipped action or in a retry, has watched a site, or has given up an action: the run stalls',
  },
  {
    id: 'outages',
    since: '0.3.0',
    concerns: ({ revision = 0 }) => revision >= 3,
    harm: 'an older build rejects a continuation, and a run that uses the journal, Exec, job.script, http.service, secrets, toJson, stageOutput, finally, approval.inputs, a cloud identity, http.retryWhen, gracePeriodSeconds, placement.from or placement.acceptLoss: it fails with NotSealed',
  },
  {
    id: 'effects',
    since: '0.4.0',
    concerns: ({ revision = 0, hasNewSteps = false }) => revision >= 4 || hasNewSteps,
    harm: 'an older build rejects a run that is sealed as revision 4, such as one with pod.reselect, resource.onlyIfStopped or the pod settings of a script, with NotSealed, and stalls one that has repeated a successful action in a retry, has held back its rollback after a silent target, or has begun to undo a Namespace or CRD',
  },
];

/** Returns the breaking changes that were introduced after a release. */
export function breakingChangesAfter(release: string): BreakingChange[] {
  const to = parseVersion(release);
  return BREAKING_CHANGES.filter(({ since }) => {
    const at = parseVersion(since);
    return to !== undefined && at !== undefined && compareVersions(at, to) > 0;
  });
}
