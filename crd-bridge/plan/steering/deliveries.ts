/** Sends users' requests to their runs (O1.6). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { STEER_VERBS, steerAnnotation } from '../../../api/plan/steering/request.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';
import type { SignalResult } from '../../../temporal/calls.js';
import { sealedSteerRequest } from '../../../workflows/plan/seals/sealed.js';
import type { Delivery } from '../../core/kind.js';
import { refOf } from '../../core/object-ref.js';
import { readRequests, withUnverifiedRequest } from '../../core/admission/requests.js';
import type { RequestRecord } from '../../core/admission/requests.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listOpenRequests, STEERING_RULES, toSteerRequest } from './records.js';
import { prepareRetry } from './retry.js';

export type DeliveryDeps = Pick<
  DrDeps,
  'caches' | 'events' | 'runs' | 'sealer' | 'settings' | 'snapshots' | 'writer'
>;

/** Returns one delivery for each request without a result. Records a Warning Event for a request that is ignored. */
export function listRequestDeliveries(deps: DeliveryDeps, execution: CachedExecution): Delivery[] {
  const { metadata, status } = execution;
  if (metadata.deletionTimestamp !== undefined || isTerminalExecution(status?.phase)) return [];
  const { allowUnverified } = deps.settings.answers;
  for (const annotation of allowUnverified ? [] : STEER_VERBS.map(steerAnnotation)) {
    if (metadata.annotations?.[annotation] !== undefined)
      reportUnverified(deps, execution, `annotation ${annotation}`);
  }
  return listOpenRequests(execution, allowUnverified).map(({ id, verb, user }) => ({
    id,
    about: { request: verb, user },
    send: (workflowId) => sendRequest(deps, execution, id, workflowId),
  }));
}

function reportUnverified({ events }: DeliveryDeps, execution: CachedExecution, what: string): void {
  events.record(execution, {
    type: FAILURE_EVENT,
    reason: 'RequestNotVerified',
    action: 'Steer',
    message: `${what} is ignored because the admission webhook has not verified its user; remove it and repeat the request with the webhook enabled, or run the bridge with --unverified-approvals`,
    key: what,
  });
}

async function sendRequest(
  deps: DeliveryDeps,
  execution: CachedExecution,
  id: string,
  workflowId: string,
): Promise<SignalResult> {
  const record = await findVerifiedRecord(deps, execution, id);
  const parsed = record && toSteerRequest(record);
  if (parsed === undefined) {
    reportUnverified(deps, execution, `request ${id}`);
    return 'accepted';
  }
  const retry = await prepareRetry(deps, execution, parsed, parsed.user);
  const request: SteerRequest = {
    ...parsed,
    ...('reason' in retry ? { refusal: retry } : retry.override && { override: retry.override }),
  };
  const seal = deps.sealer.seal('steer', sealedSteerRequest(execution.metadata.uid ?? '', request));
  return deps.runs.steer(workflowId, { ...request, seal });
}

/** An annotation that bypassed admission is recorded first, so that the same request can be made again. */
async function findVerifiedRecord(
  { caches, sealer, settings, writer }: DeliveryDeps,
  execution: CachedExecution,
  id: string,
): Promise<RequestRecord | undefined> {
  const options = { rules: STEERING_RULES, sealer, allowUnverified: settings.answers.allowUnverified };
  const found = (await readRequests(execution.metadata, options)).requests.find((one) => one.id === id);
  if (found === undefined || found.at !== '') return found;
  const record = { ...found, at: new Date().toISOString() };
  await writer.metadata(caches.executions, refOf(execution), ({ metadata }) => {
    const annotations = withUnverifiedRequest(metadata, record, options);
    return annotations && { annotations };
  });
  return record;
}
