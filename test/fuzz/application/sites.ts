/** The other clients of the two sites: Git with a syncer at each, KEDA, and the team. They work on real and in-memory servers. */
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';
import { SITES, type Kind, type Site } from './events.js';

const PAUSE = 'autoscaling.keda.sh/paused';
const TEAM = { kind: 'merge', fieldManager: 'team' } as const;

const FLUX = {
  apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
  kind: 'Kustomization',
  namespace: 'flux-system',
  name: 'shop',
};
const FLUX_LABELS = {
  'kustomize.toolkit.fluxcd.io/name': FLUX.name,
  'kustomize.toolkit.fluxcd.io/namespace': FLUX.namespace,
};

interface Item {
  name: string;
  kind: Kind;
  namespace: string;
  startsItself: boolean;
}

interface Deployed {
  namespaces: Set<string>;
  items: Map<string, Item & { tag: number; serial: number }>;
}

export interface SiteView {
  answers: boolean;
  /** It has both namespaces. */
  isWhole: boolean;
  /** It has exactly what Git has, and Git leaves the counts to Drover. */
  isSynced: boolean;
  /** Replicas, or 1 for an active CronJob or ScaledObject. It is -1 if a paused ScaledObject has left replicas. */
  counts: Record<string, number>;
  /** The `serial` at which each was deployed. */
  deployed: Record<string, number>;
}
export type Views = Record<Site, SiteView>;

type Live = KubeObject & { spec: { replicas?: number; suspend?: boolean } };

const keyOf = ({ apiVersion = '', kind = '', metadata: { namespace, name } }: KubeObject): ObjectKey => ({
  apiVersion,
  kind,
  namespace,
  name,
});

/** The workload without a count, and then its autoscaler. */
function renderItem({ name, kind, namespace }: Item, tag: number): KubeObject[] {
  const metadata = { namespace, name };
  const containers = [{ name: 'main', image: `${name}:${tag}` }];
  if (kind === 'CronJob') {
    const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } };
    return [{ apiVersion: 'batch/v1', kind, metadata, spec: { schedule: '0 0 29 2 *', jobTemplate } }];
  }
  const labels = { app: name };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: kind === 'StatefulSet' ? kind : 'Deployment', name };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  const workload = { apiVersion: 'apps/v1', kind: scaleTargetRef.kind, metadata, spec };
  const scalers: Partial<Record<Kind, KubeObject>> = {
    Keda: { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject', metadata, spec: { scaleTargetRef } },
    Hpa: {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata,
      spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 4 },
    },
  };
  return [workload, scalers[kind] ?? []].flat();
}

export class Sites {
  readonly git = new Map<string, Item>();
  /** The sites whose syncer does nothing. */
  readonly stalled = new Set<Site>();
  tag = 1;
  /** The count to which KEDA scales. */
  demand = 1;
  serial = 0;
  /** With Flux, Git has the count of `web`: 3 for site-a and 0 for site-b. */
  #flux: 'contests' | 'ignores' | undefined;
  readonly #kube: Record<Site, KubeClient>;
  readonly #namespaces: readonly string[];
  readonly #lost: ReadonlySet<Site>;
  readonly #state: Record<Site, Deployed> = {
    'site-a': { namespaces: new Set(), items: new Map() },
    'site-b': { namespaces: new Set(), items: new Map() },
  };

  constructor(kube: Record<Site, KubeClient>, namespaces: readonly string[], lost: ReadonlySet<Site>) {
    [this.#kube, this.#namespaces, this.#lost] = [kube, namespaces, lost];
  }

  commit(name: string, kind: Kind, startsItself: boolean): void {
    this.git.set(name, { name, kind, startsItself, namespace: this.#namespaces[this.git.size % 2] });
  }

  async installFlux(): Promise<void> {
    const { namespace, name, ...type } = FLUX;
    this.#flux = 'contests';
    for (const site of SITES)
      await this.#kube[site].create({ ...type, metadata: { namespace, name }, spec: {} });
  }

  /** What the team does about the gap and the alert. */
  async leaveCountsToDrover(): Promise<void> {
    if (this.#flux === undefined) return;
    this.#flux = 'ignores';
    const spec = { suspend: false, ignore: [{ paths: ['/spec/replicas'] }] };
    for (const site of SITES) await this.#kube[site].patch(FLUX, { spec }, TEAM);
  }

  async #apply(site: Site, item: Item): Promise<void> {
    const kube = this.#kube[site];
    for (const object of renderItem(item, this.tag) as Live[]) {
      if (this.#flux !== undefined) object.metadata = { ...object.metadata, labels: FLUX_LABELS };
      if (this.#flux !== undefined && item.name === 'web') {
        const live = this.#flux === 'ignores' ? await kube.get<Live>(keyOf(object)) : undefined;
        object.spec.replicas = live?.spec.replicas ?? (site === 'site-a' ? 3 : 0);
      }
      const fieldManager = this.#flux === undefined ? 'syncer' : 'kustomize-controller';
      await kube.patch(keyOf(object), object, { kind: 'apply', fieldManager, force: true });
    }
  }

  /** Lets each syncer and each KEDA act once. */
  async reconcile(): Promise<void> {
    for (const site of SITES.filter((one) => !this.#lost.has(one))) {
      const flux = this.#flux && (await this.#kube[site].get<Live>(FLUX));
      if (!this.stalled.has(site) && flux?.spec.suspend !== true) await this.#sync(site);
      for (const item of this.#state[site].items.values()) {
        if (item.kind !== 'Keda') continue;
        const [workload, scaler] = await this.#read(site, item);
        if (scaler.metadata.annotations?.[PAUSE] === 'true' || workload.spec.replicas === this.demand)
          continue;
        const options = { kind: 'merge', fieldManager: 'keda', subresource: 'scale' } as const;
        await this.#kube[site].patch(keyOf(workload), { spec: { replicas: this.demand } }, options);
      }
    }
  }

  async #sync(site: Site): Promise<void> {
    const [kube, { namespaces, items }] = [this.#kube[site], this.#state[site]];
    for (const name of this.#namespaces.filter((one) => !namespaces.has(one))) {
      await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
      namespaces.add(name);
    }
    for (const item of [...items.values()].filter(({ name }) => !this.git.has(name))) {
      for (const object of renderItem(item, 0)) await kube.delete(keyOf(object));
      items.delete(item.name);
    }
    for (const item of this.git.values()) {
      const before = items.get(item.name);
      const isContested = this.#flux === 'contests' && item.name === 'web';
      if (before?.tag === this.tag && !isContested) continue;
      await this.#apply(site, item);
      items.set(item.name, { ...item, tag: this.tag, serial: before?.serial ?? (this.serial += 1) });
      if (before === undefined && !item.startsItself && !isContested) await this.scale(site, item.name, 0);
    }
  }

  async scale(site: Site, name: string, count: number): Promise<void> {
    const [kube, item] = [this.#kube[site], this.#state[site].items.get(name)];
    if (item === undefined) return;
    const [workload, scaler] = renderItem(item, 0).map(keyOf);
    if (item.kind === 'Keda')
      await kube.patch(scaler, { metadata: { annotations: { [PAUSE]: count > 0 ? null : 'true' } } }, TEAM);
    const spec = item.kind === 'CronJob' ? { suspend: count === 0 } : { replicas: count };
    await kube.patch(workload, { spec }, TEAM);
  }

  /** The syncer stalls, or it would hide the loss. */
  async wipe(site: Site, positions: readonly number[]): Promise<void> {
    const [kube, { namespaces, items }] = [this.#kube[site], this.#state[site]];
    this.stalled.add(site);
    await Promise.all(
      positions.map(async (position) => {
        const key = { apiVersion: 'v1', kind: 'Namespace', name: this.#namespaces[position] };
        if (!namespaces.delete(key.name)) return;
        for (const item of items.values()) if (item.namespace === key.name) items.delete(item.name);
        await kube.delete(key);
        await poll(async () => (await kube.get(key)) === undefined);
      }),
    );
  }

  #read(site: Site, item: Item): Promise<Live[]> {
    return Promise.all(renderItem(item, 0).map((one) => this.#kube[site].get<Live>(keyOf(one))));
  }

  async view(): Promise<Views> {
    const views = SITES.map(async (site): Promise<[Site, SiteView]> => {
      const { namespaces, items } = this.#state[site];
      const all = [...items.values()];
      const counts = all.map(async (item: Item) => {
        const [workload, scaler]: Live[] = await this.#read(site, item);
        const count: number = workload.spec.replicas ?? Number(workload.spec.suspend !== true);
        if (item.kind !== 'Keda') return [item.name, count] as const;
        const isPaused = scaler.metadata.annotations?.[PAUSE] === 'true';
        return [item.name, isPaused ? 0 - Math.sign(count) : 1] as const;
      });
      const isWhole = namespaces.size === this.#namespaces.length;
      return [
        site,
        {
          answers: !this.#lost.has(site),
          isWhole,
          isSynced:
            isWhole &&
            this.#flux !== 'contests' &&
            all.length === this.git.size &&
            all.every(({ name, tag }) => tag === this.tag && this.git.has(name)),
          counts: Object.fromEntries(await Promise.all(counts)),
          deployed: Object.fromEntries(all.map(({ name, serial }) => [name, serial])),
        },
      ];
    });
    return Object.fromEntries(await Promise.all(views)) as Views;
  }
}
