/** Sends users' requests to their runs (O1.6). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { resolveParamChanges } from '../../../api/plan/steering/params.js';
import { parsePosition, STEER_VERBS, steerAnnotation } from '../../../api/plan/steering/request.js';
import type { SteerArguments, SteerRequest } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, ParamOverride } from '../../../api/plan/types.js';
import type { SignalResult } from '../../../temporal/calls.js';
import { sealedOverride, sealedSteerRequest } from '../../../workflows/plan/seals/sealed.js';
import type { Delivery } from '../../core/kind.js';
import { refOf } from '../../core/object-ref.js';
import { readRequests, withUnverifiedRequest } from '../../core/admission/requests.js';
import type { RequestRecord } from '../../core/admission/requests.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listOpenRequests, STEERING_RULES, toSteerRequest } from './records.js';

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
    type: 'Warning',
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
  const changes = await sealParamChanges(deps, execution, parsed);
  const request: SteerRequest = {
    ...parsed,
    ...(changes && ('reason' in changes ? { refusal: changes } : { override: changes })),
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

/** Checks a retry's parameters against the run's snapshot and seals them. Undefined if it changes none. */
export async function sealParamChanges(
  { sealer, snapshots }: Pick<DrDeps, 'sealer' | 'snapshots'>,
  { metadata: { namespace = 'default', uid = '' }, status }: DRPlanExecution,
  { at, params }: SteerArguments,
): Promise<ParamOverride | Refusal | undefined> {
  const position = parsePosition(at);
  if (params === undefined || position === undefined || status?.snapshotRef === undefined) return undefined;
  try {
    const changes = resolveParamChanges(
      await snapshots.read({ ...status.snapshotRef, namespace }),
      position,
      params,
    );
    return 'reason' in changes
      ? changes
      : { ...changes, seal: sealer.seal('override', sealedOverride(uid, position, changes)) };
  } catch (error) {
    if (!(error instanceof Error) || error.name === 'KubeError') throw error;
    return { reason: 'SnapshotUnreadable', message: `${error.message}; retry without changing parameters` };
  }
}
