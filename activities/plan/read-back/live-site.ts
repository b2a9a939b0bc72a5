/**
 * Finds out whether the site that a run has moved to still serves (S9.21). `Undone` shows that it has been left, and
 * `Changed` that it cannot be relied on now.
 */
import { untraced } from '../../../api/core/trace-context.js';
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import type { Comparison, Reading, WritingAction } from '../../../api/plan/read-back/types.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { renderSelector } from '../../../api/plan/template/render-selector.js';
import { renderHeaderValue, renderUrl, type RenderScope } from '../../../api/plan/template/render.js';
import type { HTTPAction, WaitAction } from '../../../api/plan/types.js';
import { describeKey, type KubeObject } from '../../../kube/object.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { EgressPolicy } from '../../core/egress.js';
import { sendHttpRequest } from '../../core/http-exchange.js';
import { evaluateResponseCondition } from '../actions/http/http-conditions.js';
import { toOutputSource } from '../actions/http/http-response.js';
import { evaluateReadiness } from '../actions/wait/readiness.js';
import { createWaitJudge } from '../actions/wait/wait-judge.js';
import { renderWaitSubject } from '../actions/wait/wait.js';
import { compareWithWritten, replicasOf } from './compare.js';
import { findFieldManager, isAutoscaler } from './field-path.js';
import { isSame, listChanges, listRequested, REPLICAS } from './recorded-write.js';
import type { LiveObject, RecordedWrite } from './recorded-write.js';
import { NotReadable, type ActionCluster } from './targets.js';

const PASSES: Comparison = { result: 'Holds', shows: 'passedCheck' };

type CheckResult = Comparison & Pick<Reading, 'object'>;

/** How a reading names an object. */
export const describeObject = (key: Parameters<typeof describeKey>[0], { host }: ActionCluster): string =>
  `${describeKey(key)}${host === '' ? '' : ` in cluster ${host}`}`;

export function compareWithLive(
  writes: readonly RecordedWrite[],
  live: LiveObject | undefined,
): Comparison[] {
  const comparisons = compareWithWritten(writes, live);
  if (live === undefined) return comparisons;
  const requests = writes.map((write) => findRequestedReplicas(write, live));
  const last = requests.findLastIndex((count) => count !== undefined);
  return writes.map((write, index) => {
    const comparison = comparisons[index] ?? { result: 'Ignored' };
    const requested = requests[index] ?? 0;
    const isScaled = comparison.result === 'Changed' && isOnlyScaled(write, live);
    if (index === last && requested === 0 && comparison.result === 'Holds')
      return { ...comparison, shows: 'stoppedWorkload' };
    // Git may have deployed the workload for the switch, so that the step found it running and changed nothing.
    const isSwitchedOn = comparison.result === 'Ignored' && write.action.workloads?.switch !== undefined;
    if (index !== last || requested === 0 || !(isScaled || isSwitchedOn || comparison.result === 'Holds'))
      return isScaled ? { result: 'Ignored' } : comparison;
    if (replicasOf(live.scale ?? live.object) === 0) return { result: 'Ignored' };
    const { holds, why } = evaluateReadiness(live.object, { ignoreGeneration: true, expectsStatus: true });
    return holds
      ? { result: 'Holds', shows: 'readyWorkload' }
      : { result: 'Changed', detail: `it is not ready: ${why}` };
  });
}

function findRequestedReplicas(write: RecordedWrite, live: LiveObject): number | undefined {
  if (write.kind === 'Deleted') return undefined;
  const count =
    write.kind === 'Created'
      ? replicasOf(write.intent)
      : listRequested(write, live).find(({ field }) => field === REPLICAS)?.requested;
  return typeof count === 'number' ? count : undefined;
}

/** Any count above zero will do, because the field manager does not always show who has set it. */
const isOnlyScaled = (write: RecordedWrite, live: LiveObject): boolean =>
  write.kind === 'Changed' &&
  live.object.metadata.deletionTimestamp === undefined &&
  listChanges(write, live).every(
    ({ field, found, written }) =>
      isSame(found, written) ||
      (field === REPLICAS && (Number(found) > 0 || isAutoscaler(findFieldManager(live.object, field)))),
  );

/**
 * Evaluates a Wait, or a request that reads, once more.
 *
 * @throws NotReadable, KubeError, RenderError
 */
export function repeatCheck(
  { run, source, body }: { run: RunIdentity; source: WritingAction; body: ActionBody },
  cluster: ActionCluster,
  context: { egress: EgressPolicy; signal: AbortSignal },
): Promise<CheckResult> {
  const view = { run, direction: 'forward', outputs: {}, phases: {}, overrides: source.overrides } as const;
  const { scope } = resolveActionScope(view, { ...body, passed: undefined });
  const { wait, http } = body.action;
  return http === undefined
    ? repeatWait(wait, scope, run.namespace, cluster)
    : repeatRequest(http, scope, cluster, context);
}

async function repeatWait(
  wait: WaitAction | undefined,
  scope: RenderScope,
  defaultNamespace: string,
  cluster: ActionCluster,
): Promise<CheckResult> {
  if (wait?.for === undefined) throw new NotReadable('it waits for no object');
  const { selector } = wait.for;
  const { namespace, name = '', ...type } = renderWaitSubject(wait.for, scope, defaultNamespace);
  const { objects, expectsStatus } = await cluster.read(async (kube, signal) => {
    const labelSelector = selector && renderSelector(selector, scope);
    const found: (KubeObject | undefined)[] =
      labelSelector === undefined
        ? [await kube.get({ ...type, namespace, name }, { signal })]
        : (await kube.list(type, { namespace, labelSelector, signal })).items;
    const { subresources } = await kube.resolve(type.apiVersion, type.kind);
    return {
      objects: found.flatMap((object) => (object === undefined ? [] : { ...object, ...type })),
      expectsStatus: subresources.includes('status'),
    };
  });
  const { judge, shown } = createWaitJudge(wait, scope, { expectsStatus });
  if (judge(objects).kind !== 'met') return { result: 'Changed', detail: `it no longer passes: ${shown}` };
  // A workload without replicas is ready, and an absent object shows nothing.
  if (wait.ready === true && objects.length > 0 && objects.every((object) => replicasOf(object) === 0)) {
    const object = selector === undefined ? describeObject({ ...type, namespace, name }, cluster) : undefined;
    return { result: 'Changed', object, detail: 'the workload has no replicas' };
  }
  return objects.length === 0 ? { result: 'Ignored' } : PASSES;
}

async function repeatRequest(
  {
    url: template = '',
    headers: own = {},
    until,
    failWhen,
    successCodes = [],
    insecureSkipVerify,
  }: HTTPAction,
  scope: RenderScope,
  { policy }: ActionCluster,
  { egress, signal }: { egress: EgressPolicy; signal: AbortSignal },
): Promise<Comparison> {
  const url = new URL(renderUrl(template, scope));
  const refused = policy.refuseHost(url.hostname, Number(url.port) || (url.protocol === 'https:' ? 443 : 80));
  if (refused !== undefined) throw new NotReadable(refused);
  const headers = new Map([['user-agent', 'drover']]);
  for (const [name, value] of Object.entries(own))
    headers.set(name.toLowerCase(), renderHeaderValue(value, scope, name));
  // The action has passed, so this header can only name the URL's host, which the client sets.
  headers.delete('host');
  for (const [name, value] of Object.entries(policy.headers ?? {})) headers.set(name.toLowerCase(), value);
  const request = { method: 'GET', url, headers, body: undefined, insecure: insecureSkipVerify === true };
  const answer = await sendHttpRequest(request, { egress, traceRequest: untraced }, signal);
  if (answer.kind !== 'answered') throw new NotReadable(`${url.host} does not answer`);
  const { status } = answer;
  const source = toOutputSource(answer, { redact: (text) => text, isSensitive: true, bodyBytes: 0 });
  const holds = (text: string): boolean => evaluateResponseCondition(text, source, { scope }).holds;
  const isSuccess = successCodes.length > 0 ? successCodes.includes(status) : status >= 200 && status <= 299;
  return (until === undefined ? isSuccess : holds(until)) && (failWhen === undefined || !holds(failWhen))
    ? PASSES
    : { result: 'Changed', detail: `the response of ${url.host} (status ${status}) no longer passes` };
}
