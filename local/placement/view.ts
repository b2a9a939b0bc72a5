/** The view agent (stolostron/multicloud-operators-foundation, pkg/klusterlet/view). */
import { setTimeout as sleep } from 'node:timers/promises';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { toSortedJson } from './canonical.js';
import { findSimCondition, SIM_KINDS, setSimCondition, type SimCondition, type SimView } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

const DEFAULT_INTERVAL_S = 30;
/** The defaults of client-go, which the agent keeps for its connection to the hub (cmd/agent/agent.go). */
const HUB_LIMIT = { everyMs: 200, burst: 10 };
const TYPE = 'Processing';
type ViewResult = Pick<SimCondition, 'status' | 'reason' | 'message'> & { result?: KubeObject };

export function createViewAgent(context: SimAgentContext): SimAgent {
  const { cluster, hub, link, settings, log } = context;
  const throttle = createThrottle();
  const views = createSimCache<SimView>({
    ...SIM_KINDS.view,
    kube: hub,
    namespace: cluster,
    link,
    log,
    onKey: (key) => queue.add(key),
  });
  const queue = createSimWorkQueue({
    name: 'view',
    workers: () => (settings.now.viewLimits ? 1 : undefined),
    log,
    handle: async (key) => {
      if (link.cut || settings.now.viewDead) return 500;
      const view = views.get(cluster, splitCacheKey(key).name);
      if (view === undefined || view.metadata.deletionTimestamp !== undefined) return undefined;
      const intervalMs = (view.spec?.scope?.updateIntervalSeconds || DEFAULT_INTERVAL_S) * 1000;
      const before = findSimCondition(view.status?.conditions, TYPE);
      if (before !== undefined) {
        const age = Date.now() - Date.parse(before.lastTransitionTime);
        if (age < intervalMs) return intervalMs - age;
      }
      if (settings.now.viewDelay > 0) await sleep(settings.now.viewDelay);
      await updateViewStatus(context, view, throttle);
      return intervalMs;
    },
  });
  return { run: (signal) => Promise.all([views.run(signal), queue.run(signal)]) };
}

/** A token bucket. */
function createThrottle(): () => Promise<void> {
  const { everyMs, burst } = HUB_LIMIT;
  let allowedAt = 0;
  return () => {
    allowedAt = Math.max(allowedAt, Date.now() - burst * everyMs) + everyMs;
    return sleep(Math.max(0, allowedAt - Date.now()));
  };
}

async function updateViewStatus(
  { hub, own, settings }: SimAgentContext,
  view: SimView,
  throttle: () => Promise<void>,
): Promise<void> {
  const { result, ...outcome } = await fetchResource(own, view);
  const conditions = setSimCondition(view.status?.conditions ?? [], { type: TYPE, ...outcome });
  const status = corruptStatus(settings.now.viewMalformed, {
    conditions,
    // On failure, the previous result is kept.
    ...(result !== undefined && { result }),
  });
  if (settings.now.viewLimits) await throttle();
  else if (
    toSortedJson(status.conditions) === toSortedJson(view.status?.conditions) &&
    (result === undefined || toSortedJson(result) === toSortedJson(view.status?.result))
  )
    return;
  const { name, namespace = '', resourceVersion } = view.metadata;
  // Replace the status, as the real agent's update does. A merge would mix the old result into the new one.
  await hub
    .replace(
      {
        ...SIM_KINDS.view,
        metadata: { ...view.metadata, name, namespace, resourceVersion },
        spec: view.spec,
        status: { ...view.status, ...status },
      },
      { subresource: 'status' },
    )
    .catch((error: unknown) => {
      if (!(error instanceof KubeError && [404, 409].includes(error.code))) throw error;
    });
}

async function fetchResource(own: SimAgentContext['own'], view: SimView): Promise<ViewResult> {
  const { apiGroup = '', version = '', kind = '', name = '', namespace } = view.spec?.scope ?? {};
  const fail = (reason: string, why: string): ViewResult => ({
    status: 'False',
    reason,
    message: `failed to get resource with err: ${why}`,
  });
  if (name === '') return fail('ResourceNameInvalid', 'invalid resource name');
  if (kind === '' || version === '') return fail('ResourceTypeInvalid', 'invalid resource type');
  const apiVersion = apiGroup === '' ? version : `${apiGroup}/${version}`;
  try {
    const { plural } = await own.resolve(apiVersion, kind);
    if (plural === 'secrets')
      return { status: 'False', reason: 'ResourceTypeInvalid', message: 'viewing secrets is not allowed' };
    const object = await own.get({ apiVersion, kind, name, ...(namespace !== undefined && { namespace }) });
    if (object === undefined) {
      const resource = apiGroup === '' ? plural : `${plural}.${apiGroup}`;
      return fail('GetResourceFailed', `${resource} "${name}" not found`);
    }
    delete object.metadata.managedFields;
    return {
      status: 'True',
      reason: 'GetResourceProcessing',
      message: 'Watching resources successfully',
      result: object,
    };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    if (error.reason === 'KindNotFound')
      return fail('ResourceGVKInvalid', `no matches for kind "${kind}" in version "${apiVersion}"`);
    if (error.code === 404)
      return fail('GetResourceFailed', 'the server could not find the requested resource');
    return fail('GetResourceFailed', error.message);
  }
}

/** Makes a view's status malformed, for fault injection. */
function corruptStatus(
  how: SimAgentContext['settings']['now']['viewMalformed'],
  status: { conditions: SimCondition[]; result?: KubeObject },
): { conditions: SimCondition[]; result?: KubeObject } {
  const [first] = status.conditions;
  switch (how) {
    case 'no':
      return status;
    case 'noCondition':
      return { ...status, conditions: [] };
    case 'twoConditions':
      return first === undefined ? status : { ...status, conditions: [first, { ...first, type: 'Other' }] };
    case 'noResult':
      return { conditions: status.conditions, result: {} as KubeObject };
    case 'otherKind':
      return { ...status, result: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'other' } } };
    case 'failed':
      return {
        conditions: status.conditions.map((condition) => ({
          ...condition,
          status: 'False',
          reason: 'GetResourceFailed',
          message: 'failed to get resource with err: etcdserver: request timed out',
        })),
      };
  }
}
