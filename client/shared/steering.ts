/** Makes requests that steer an execution, and reads their results. */
import { isObject, parseJson } from '../../api/core/json.js';
import { REQUESTS_ANNOTATION, steerAnnotation } from '../../api/plan/steering/request.js';
import type { SteerArguments, SteerVerb } from '../../api/plan/steering/request.js';
import type { DRPlanExecution, Intervention } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { annotateExecution } from './executions.js';
import type { ExecutionKey } from './executions.js';
import { followExecution } from './follow.js';

/** A bridge with --unverified-approvals records a request itself, within this time. */
const UNVERIFIED_WAIT_MS = 2000;

/**
 * Makes a request. If neither the admission webhook nor the bridge records it, its annotation is removed again.
 *
 * @returns the request's ID, or undefined if it was not recorded
 * @throws KubeError if admission rejects it
 */
export async function submitSteerRequest(
  kube: KubeClient,
  key: ExecutionKey,
  verb: SteerVerb,
  args: SteerArguments,
): Promise<string | undefined> {
  const annotation = steerAnnotation(verb);
  const text = JSON.stringify(args);
  const readId = ({ metadata: { annotations = {} } }: DRPlanExecution): string | undefined =>
    annotations[annotation] === undefined ? findNewestRequest(annotations, verb, text) : undefined;
  const id =
    readId(await annotateExecution(kube, key, { [annotation]: text })) ??
    (await waitForExecution(kube, key, UNVERIFIED_WAIT_MS, readId));
  if (id === undefined) await annotateExecution(kube, key, { [annotation]: null });
  return id;
}

function findNewestRequest(
  annotations: Record<string, string>,
  verb: SteerVerb,
  text: string,
): string | undefined {
  const records = parseJson(annotations[REQUESTS_ANNOTATION] ?? '');
  const own = (Array.isArray(records) ? records : [])
    .filter(isObject)
    .findLast((record) => record.verb === verb && record.text === text);
  return typeof own?.id === 'string' ? own.id : undefined;
}

/** Returns the result of a request, or undefined if it has none within the time. */
export const waitForSteerResult = (
  kube: KubeClient,
  key: ExecutionKey,
  id: string,
  timeoutMs: number,
): Promise<Intervention | undefined> =>
  waitForExecution(kube, key, timeoutMs, ({ status }) =>
    status?.interventions?.find((entry) => entry.id === id),
  );

async function waitForExecution<T>(
  kube: KubeClient,
  key: ExecutionKey,
  timeoutMs: number,
  read: (execution: DRPlanExecution) => T | undefined,
): Promise<T | undefined> {
  for await (const event of followExecution(kube, key, AbortSignal.timeout(timeoutMs))) {
    const found = event.kind === 'state' ? read(event.execution) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
