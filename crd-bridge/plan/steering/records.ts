/** Reads the requests that admission has recorded on an execution. */
import { GROUP } from '../../../api/core/group.js';
import {
  buildIntervention,
  isSteerVerb,
  parseSteerArguments,
  REQUESTS_ANNOTATION,
  STEER_VERBS,
} from '../../../api/plan/steering/request.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { readRequests, requestIds, UNVERIFIED_USER } from '../../core/admission/requests.js';
import type { RequestRecord, RequestRules } from '../../core/admission/requests.js';
import type { DrDeps } from '../types.js';

export const STEERING_RULES: RequestRules = { group: GROUP, verbs: STEER_VERBS };

/** Lists the requests that have no result yet, oldest first. Their seals are not verified. */
export function listOpenRequests(
  { metadata, status }: Pick<DRPlanExecution, 'metadata' | 'status'>,
  allowUnverified = false,
): ReturnType<typeof requestIds> {
  const answered = new Set(status?.interventions?.map(({ id }) => id));
  return requestIds(metadata, { rules: STEERING_RULES, allowUnverified }).filter(
    ({ id }) => !answered.has(id),
  );
}

/** Converts a record. Admission has checked its value, unless the bridge accepts unverified requests. */
export function toSteerRequest({ id, verb, text, user, at: time }: RequestRecord): SteerRequest | undefined {
  if (!isSteerVerb(verb)) return undefined;
  const parsed = parseSteerArguments(verb, text);
  const request = { id, verb, user, time, verified: user !== UNVERIFIED_USER };
  return parsed.ok ? { ...request, ...parsed.args } : { ...request, refusal: parsed.refusal };
}

/** Adds the result `RunEnded` for every recorded request. Status keeps the first result of each (O1.5). */
export async function withUnansweredRequests(
  { sealer }: Pick<DrDeps, 'sealer'>,
  execution: DRPlanExecution | undefined,
  update: FinishUpdate,
): Promise<FinishUpdate> {
  if (execution?.metadata.annotations?.[REQUESTS_ANNOTATION] === undefined) return update;
  const { requests } = await readRequests(execution.metadata, {
    rules: STEERING_RULES,
    sealer,
    allowUnverified: false,
  });
  const open = new Set(listOpenRequests(execution).map(({ id }) => id));
  const ended = { reason: 'RunEnded', message: 'the run ended before it reported a result' };
  const refused = requests
    .filter(({ id }) => open.has(id))
    .flatMap((record) => toSteerRequest(record) ?? [])
    .map((request) => buildIntervention(request, ended));
  return { ...update, interventions: [...(update.interventions ?? []), ...refused] };
}

/** @throws if a request was admitted after `read` was read, so that the caller is retried and answers it too */
export function assertNoNewRequests(
  read: DRPlanExecution | undefined,
  { annotations }: DRPlanExecution['metadata'],
): void {
  if (annotations?.[REQUESTS_ANNOTATION] === read?.metadata.annotations?.[REQUESTS_ANNOTATION]) return;
  throw new Error('a request arrived while the end of the run was being recorded');
}
