/** The view agent (stolostron/multicloud-operators-foundation, pkg/klusterlet/view). */
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import type { Agent, Surroundings } from './agent.js';
import { createCache, partsOf } from './cache.js';
import { canonical } from './canonical.js';
import { conditionOf, KINDS, setCondition, type Condition, type View } from './kinds.js';
import { createQueue } from './queue.js';

const DEFAULT_INTERVAL_S = 30;
const TYPE = 'Processing';
type Answer = Pick<Condition, 'status' | 'reason' | 'message'> & { result?: KubeObject };

export function createViewAgent(at: Surroundings): Agent {
  const { cluster, hub, link, knobs, log } = at;
  const views = createCache<View>({
    ...KINDS.view,
    kube: hub,
    namespace: cluster,
    link,
    log,
    onKey: (key) => queue.add(key),
  });
  const queue = createQueue({
    name: 'view',
    log,
    handle: async (key) => {
      if (link.cut || knobs.now.viewDead) return 500;
      const view = views.get(cluster, partsOf(key).name);
      if (view === undefined || view.metadata.deletionTimestamp !== undefined) return undefined;
      const intervalMs = (view.spec?.scope?.updateIntervalSeconds || DEFAULT_INTERVAL_S) * 1000;
      const before = conditionOf(view.status?.conditions, TYPE);
      if (before !== undefined) {
        const age = Date.now() - Date.parse(before.lastTransitionTime);
        if (age < intervalMs) return intervalMs - age;
      }
      if (knobs.now.viewDelay > 0) await new Promise((resolve) => setTimeout(resolve, knobs.now.viewDelay));
      await answer(at, view);
      return intervalMs;
    },
  });
  return { run: (signal) => Promise.all([views.run(signal), queue.run(signal)]) };
}

async function answer({ hub, own, knobs }: Surroundings, view: View): Promise<void> {
  const { result, ...said } = await look(own, view);
  const conditions = setCondition(view.status?.conditions ?? [], { type: TYPE, ...said });
  const status = spoil(knobs.now.viewMalformed, {
    conditions,
    // On failure, the previous result is kept.
    ...(result !== undefined && { result }),
  });
  if (
    canonical(status.conditions) === canonical(view.status?.conditions) &&
    (result === undefined || canonical(result) === canonical(view.status?.result))
  )
    return;
  const { name, namespace = '', resourceVersion } = view.metadata;
  // Replace the status, as the real agent's update does. A merge would mix the old result into the new one.
  await hub
    .replace(
      {
        ...KINDS.view,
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

async function look(own: Surroundings['own'], view: View): Promise<Answer> {
  const { apiGroup = '', version = '', kind = '', name = '', namespace } = view.spec?.scope ?? {};
  const fail = (reason: string, why: string): Answer => ({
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
function spoil(
  how: Surroundings['knobs']['now']['viewMalformed'],
  status: { conditions: Condition[]; result?: KubeObject },
): { conditions: Condition[]; result?: KubeObject } {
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
