/**
 * The other clients of the cluster. They treat the live site and its twin alike. Their control loops reconcile at fixed
 * points of a history and not on a timer, so that a seed gives the same interleaving on every machine.
 */
import type { KubeClient } from '../../../kube/client.js';
import { isNotFound } from '../../../kube/error.js';
import type { KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';
import type { Change } from './histories.js';
import { buildClaimSpec, CLAIM, listVersions, plantSecret } from './site.js';
import type { Site } from './site.js';
import type { Webhook } from './webhook.js';

export type Neighbors = ReturnType<typeof createNeighbors>;

/** The field that each GitOps application heals. */
const IN_GIT = {
  gitOpsOfNew: ['Deployment', 'new', { spec: { replicas: 0 } }],
  gitOpsOfOld: ['Deployment', 'old', { spec: { replicas: 1 } }],
  gitOpsOfRoute: ['ConfigMap', 'route', { data: { site: 'a' } }],
} as const;

/** The replicas with which a person starts the old site by hand. No plan or controller writes this number. */
export const REPAIRED = 3;

function ignoreNotFound(error: unknown): undefined {
  if (!isNotFound(error)) throw error;
}

export function createNeighbors(kube: KubeClient, webhook: Webhook, live: Site, twin: Site) {
  const begun = new Set<Change>();
  let releases = 1;
  const atBoth = (work: (site: Site) => Promise<unknown>) => Promise.all([live, twin].map(work));
  const patch = (fieldManager: string, key: ObjectKey, body: object) =>
    kube.patch(key, body, { kind: 'strategic', fieldManager }).catch(ignoreNotFound);
  const setFinalizers = (site: Site, finalizers: string[]) =>
    kube
      .patch(site.key('ConfigMap', 'entry'), { metadata: { finalizers } }, { kind: 'merge' })
      .catch(ignoreNotFound);
  const createIfAbsent = async (key: ObjectKey, object: KubeObject) =>
    (await kube.get(key)) ?? kube.create(object);

  /** The changes that happen once. The others start a control loop. */
  const once: Partial<Record<Change, () => unknown>> = {
    release() {
      const containers = [{ name: 'app', image: `shop:${(releases += 1)}` }];
      const body = { spec: { template: { spec: { containers } } } };
      return atBoth((site) => patch('release', site.key('Deployment', 'new'), body));
    },
    edit() {
      const data = { site: `postgres://shop:12/${plantSecret(live.id, 'url')}@db-c` };
      return atBoth((site) => patch('kubectl-edit', site.key('ConfigMap', 'route'), { data }));
    },
    note: () =>
      patch('kubectl-edit', live.key('ConfigMap', 'shop', live.standby), { data: { note: 'ours' } }),
    repair: () =>
      atBoth((site) =>
        patch('kubectl-edit', site.key('Deployment', 'old'), { spec: { replicas: REPAIRED } }),
      ),
    sidecarWebhook: () => webhook.enable('sidecar', `${live.id}-new`),
    capWebhook: () => webhook.enable('cap', `${live.id}-new`),
    async slowFinalizer() {
      await setFinalizers(live, ['example.com/balancer']);
      await atBoth((site) => kube.delete(site.key('ConfigMap', 'entry')));
    },
    async retiredVersion() {
      await kube
        .patch(live.crd, { spec: { versions: listVersions(false) } }, { kind: 'merge' })
        .catch(ignoreNotFound);
      const path = `/apis/${live.id}.example.com/v1beta1/writers`;
      await poll(() =>
        kube.raw({ method: 'GET', path }).then(
          () => false,
          ({ code }: KubeError) => code === 404,
        ),
      );
    },
    async tenant() {
      await createIfAbsent(live.key('Namespace', 'standby'), live.object('Namespace', 'standby'));
      await atBoth((site) =>
        createIfAbsent(
          site.key(CLAIM.kind, 'tenant', site.standby),
          site.object(CLAIM.kind, 'tenant', { spec: buildClaimSpec('none') }, site.standby),
        ),
      );
    },
  };

  /** Like a HorizontalPodAutoscaler, it leaves a workload with zero replicas alone. */
  async function autoscale(key: ObjectKey) {
    if ((await kube.get<{ spec: { replicas: number } }>(key))?.spec.replicas !== 1) return;
    await kube.patch(
      key,
      { spec: { replicas: 2 } },
      { kind: 'merge', subresource: 'scale', fieldManager: 'hpa' },
    );
  }

  const reconcile = () =>
    atBoth(async (site) => {
      if (begun.has('autoscaler'))
        for (const name of ['old', 'new']) await autoscale(site.key('Deployment', name));
      for (const [application, [kind, name, body]] of Object.entries(IN_GIT))
        if (begun.has(application as Change)) await patch('argocd-controller', site.key(kind, name), body);
    });

  return {
    reconcile,
    async change(what: Change) {
      begun.add(what);
      await once[what]?.();
    },
    /** Lets the object go that `slowFinalizer` has deleted. */
    async finalize() {
      if (begun.delete('slowFinalizer')) await setFinalizers(live, []);
    },
    /** The webhook acts only on a write, which Drover may have been the only one to make. */
    async injectSidecars() {
      const body = { metadata: { annotations: { 'example.com/injected': 'true' } } };
      if (begun.has('sidecarWebhook'))
        await atBoth((site) => patch('injector', site.key('Deployment', 'new'), body));
    },
  };
}

/** Runs work while a quota keeps the live site from starting pods. */
export async function withoutNewPods<T>(kube: KubeClient, live: Site, work: () => Promise<T>): Promise<T> {
  const key = live.key('ResourceQuota', 'team');
  await kube.create(live.object(key.kind, 'team', { spec: { hard: { pods: '0' } } }));
  try {
    await poll(async () => (await kube.get<{ status: { used?: object } }>(key)).status.used);
    return await work();
  } finally {
    await kube.delete(key);
  }
}
