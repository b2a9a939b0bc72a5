/** A cache cluster: Pods, plus a ConfigMap that lists the members for clients. */
import { builders, defineKind, defineOperator, defineRescue, defineResource, z } from 'drover/operator';
import { ConfigMap, failed, isTerminating, isPodReady, pending, Pod, refOf } from 'drover/operator';
import type { ReadContext, Ref } from 'drover/operator';

const api = { group: 'cache.example.com', version: 'v1' };
export const Cache = defineKind({
  ...api,
  kind: 'Cache',
  description: 'A cluster of cache servers.',
  spec: z.object({
    replicas: z.int().min(1).max(50).describe('Number of members.'),
    image: z.string().describe('Changing it upgrades the members one at a time.'),
    restartedAt: z.string().default('').describe('Changing it restarts the members one at a time.'),
  }),
  status: z.object({ ready: z.int().default(0).describe('Number of ready members.') }),
  statuses: ['new', 'running', 'growing', 'shrinking', 'restarting', 'upgrading', 'deleting'],
});
const { task, wait, each, flow } = builders(Cache);
type Context = ReadContext<typeof Cache>;

const members = async (c: Context) => (await c.children(Pod)).filter((pod) => !isTerminating(pod));
const podOf = ({ spec }: Context, name: string) => ({
  metadata: { name, annotations: { restartedAt: spec.restartedAt } },
  spec: { containers: [{ name: 'cache', image: spec.image }] },
});

// A plan is computed once, so a repeated task always uses the same names and the same Pods.
async function planSize(c: Context) {
  const pods = await members(c);
  const length = c.spec.replicas - pods.length;
  const joining = Array.from({ length }, () => `${c.name}-${crypto.randomUUID().slice(0, 6)}`);
  return { joining, leaving: pods.slice(c.spec.replicas).map(refOf) };
}
async function planStale(c: Context) {
  const stale = (await members(c)).filter(
    ({ metadata, spec }) =>
      spec.containers[0]?.image !== c.spec.image || metadata.annotations?.restartedAt !== c.spec.restartedAt,
  );
  return { leaving: stale.map(refOf) };
}
const planAll = async (c: Context) => ({ leaving: (await members(c)).map(refOf) });

const create = task<{ joining: string[] }>('create members', {
  async run(c) {
    for (const name of c.plan.joining) await c.ensure(Pod, podOf(c, name));
  },
});
const ready = wait('wait members ready', {
  async until(c) {
    const late = (await members(c)).find((pod) => !isPodReady(pod));
    if (late?.status?.phase === 'Failed') throw failed('MemberFailed', `${late.metadata.name} has crashed`);
    return late === undefined || pending(`${late.metadata.name} is not ready`);
  },
});
const publish = task<{ leaving: Ref[] }>('publish members', {
  async run(c) {
    const staying = (await members(c)).map(refOf).filter((a) => !c.plan.leaving.some((b) => a.uid === b.uid));
    const data = { members: staying.map(({ name }) => name).join(',') };
    const list = await c.ensure(ConfigMap, { metadata: { name: c.name }, data });
    if (list.data?.members !== data.members) await c.patch(ConfigMap, refOf(list), { data });
  },
});
const remove = task<{ leaving: Ref[] }>('remove members', {
  async run(c) {
    for (const pod of c.plan.leaving) await c.remove(Pod, pod);
  },
});
const replace = task<{ leaving: Ref[] }>('replace member', {
  async run(c) {
    for (const pod of c.plan.leaving) if (pod.name === c.item) await c.remove(Pod, pod);
    await c.ensure(Pod, podOf(c, c.item));
  },
});
const roll = each<{ leaving: Ref[] }>('replace members', {
  items: (c) => c.plan.leaving.map(({ name }) => name),
  tasks: [replace, ready],
});

const cache = defineResource(Cache, {
  initial: 'new',
  idle: ['running'],
  owns: [Pod],
  writes: [ConfigMap],
  edits: { 'spec.replicas': 'applied', 'spec.image': 'applied', 'spec.restartedAt': 'applied' },
  async observe(c) {
    const pods = await members(c);
    return { facts: pods, status: { ready: pods.filter(isPodReady).length } };
  },
  select({ spec, facts: pods }) {
    if (pods.length < spec.replicas) return 'growing';
    if (pods.length > spec.replicas) return 'shrinking';
    if (pods.some((pod) => pod.spec.containers[0]?.image !== spec.image)) return 'upgrading';
    if (pods.some((pod) => pod.metadata.annotations?.restartedAt !== spec.restartedAt)) return 'restarting';
    return pods.every(isPodReady) ? 'running' : pending('not all members are ready');
  },
  flows: [
    flow('create', { on: 'new', plan: planSize, tasks: [create, ready, publish] }),
    flow('grow', { on: 'growing', plan: planSize, tasks: [create, ready, publish] }),
    flow('shrink', { on: 'shrinking', plan: planSize, tasks: [publish, remove] }),
    flow('restart', { on: 'restarting', plan: planStale, tasks: [roll] }),
    flow('upgrade', { on: 'upgrading', plan: planStale, tasks: [roll], onFailure: { strategy: 'Pause' } }),
    flow('delete', { on: 'deleting', plan: planAll, tasks: [publish, remove] }),
  ],
  deletion: { finalizer: 'cache.example.com/members', status: 'deleting' },
});

export default defineOperator({
  name: 'cache',
  definitions: [cache],
  rescue: defineRescue({ ...api, kind: 'CacheRescue' }),
});
