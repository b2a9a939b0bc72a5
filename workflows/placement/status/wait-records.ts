/** The waits that a user should know about, as data (P10.8). A wait that ends in time costs no write. Pure. */
import type { WaitRecord } from '../../../api/core/wait.js';
import { listStepRequests } from '../../../api/placement/requests.js';
import { REQUEST_GATES } from '../../../api/placement/steps.js';
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { stepNameOf } from '../moves/plan.js';

const toTime = (ms: number): string => new Date(ms).toISOString();

/** The user may accept the loss that these waits prevent, and time does not end them. */
export const isOverrulable = (reason: string | undefined): boolean =>
  ['NoClaimsProtected', 'SnapshotMissing', 'ClaimsNotStored', 'ClaimsMissing', 'SourceStillPrimary'].includes(
    reason ?? '',
  );

export function toWaitRecord(
  { state: { running } }: PlacementContext,
  { reason, step, plan, since, cluster }: PlacementWait,
): WaitRecord {
  const requests = running && stepNameOf(running) === step ? listStepRequests(running.record, step) : [];
  if (isOverrulable(reason) || (step === REQUEST_GATES.relocate && reason.startsWith('Copy')))
    requests.push(`${plan}/${step}/skip`);
  return { reason, step, since: toTime(since), subjects: cluster ? [cluster] : [], requests };
}

export function listWaitRecords({ state, waiting, request }: PlacementContext): WaitRecord[] {
  const { plan, paused, refused, running, stuck } = state;
  const records = [stuck?.record ?? waiting?.record].filter((record) => record !== undefined);
  if (paused !== undefined) {
    const canRetry = paused.reason === 'Superseded' || (paused.remedy ?? request?.advice) === undefined;
    const requests = canRetry ? [`${plan}/pause/retry`] : [];
    records.push({ reason: 'Paused', step: 'pause', since: toTime(paused.since), requests });
  }
  if (request?.advice !== undefined) {
    const [step, since] = [REQUEST_GATES.failover, toTime(request.since)];
    records.push({
      reason: 'RequestHeld',
      step,
      since,
      subjects: [request.target],
      requests: request.reason === 'SourceRecovered' ? [] : [`${plan}/${step}/skip`],
    });
  }
  if (refused !== undefined && running !== undefined)
    records.push({ reason: 'SpecRefused', subjects: [String(refused.generation)], message: refused.message });
  return records;
}
