/**
 * Applies Kustomizations as kustomize-controller 1.9 does: on a new commit or generation, on request and at their interval,
 * with a forced server-side apply. Of `spec.ignore`, it knows rules by kind. It does not prune.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAllDocuments } from 'yaml';
import { parseDuration } from '../../../api/core/duration.js';
import { getOwn, isObject } from '../../../api/core/json.js';
import { keyOf, type KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';

const GROUP = 'kustomize.toolkit.fluxcd.io';
export const KUSTOMIZATION = { apiVersion: `${GROUP}/v1`, kind: 'Kustomization' };
export const REQUEST = 'reconcile.fluxcd.io/requestedAt';

export interface Repository {
  revision: number;
  files: Record<string, string>;
}

type Kustomization = KubeObject & {
  spec: {
    path: string;
    interval: string;
    suspend?: boolean;
    ignore?: { target: { kind: string }; paths: string[] }[];
    postBuild?: { substituteFrom: { name: string }[] };
  };
};

/** An ignored field gets the value that the cluster has, so Flux owns it again after its next change of the object. */
function adoptLiveValue(object: KubeObject, live: KubeObject, pointer: string): void {
  const path = pointer
    .split('/')
    .slice(1)
    .map((name) => name.replaceAll('~1', '/'));
  const last = path.pop();
  const [wanted, found] = [object, live].map((root) => path.reduce<unknown>(getOwn, root));
  if (isObject(wanted) && last in wanted) wanted[last] = getOwn(found, last) ?? null;
}

async function apply(
  kube: KubeClient,
  { metadata, spec }: Kustomization,
  { files }: Repository,
): Promise<void> {
  const { name, namespace } = metadata;
  let text = files[`${spec.path.slice(2)}/all.yaml`];
  for (const source of spec.postBuild?.substituteFrom ?? []) {
    const { data }: { data: Record<string, string> } = await kube.get({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      namespace,
      name: source.name,
    });
    text = text.replaceAll(/\$\{(\w+)\}/g, (_, key: string) => data[key]);
  }
  for (const object of parseAllDocuments(text).map((document) => document.toJS() as KubeObject)) {
    object.metadata.labels = {
      ...object.metadata.labels,
      [`${GROUP}/name`]: name,
      [`${GROUP}/namespace`]: namespace,
    };
    const live = await kube.get(keyOf(object));
    for (const { target, paths } of live === undefined ? [] : (spec.ignore ?? []))
      if (target.kind === object.kind) for (const pointer of paths) adoptLiveValue(object, live, pointer);
    await kube.patch(keyOf(object), object, {
      kind: 'apply',
      force: true,
      fieldManager: 'kustomize-controller',
    });
  }
}

/** @returns a function that stops it */
export function startStandIn(kube: KubeClient, repository: Repository): () => Promise<void> {
  const handled = new Map<string, { cause: string; at: number }>();
  const stopped = new AbortController();
  async function reconcile(one: Kustomization): Promise<void> {
    const { uid, generation, annotations } = one.metadata;
    const { revision } = repository;
    const cause = [revision, generation, annotations?.[REQUEST]].join();
    const last = handled.get(uid);
    if (last?.cause === cause && Date.now() - last.at < parseDuration(one.spec.interval)) return;
    handled.set(uid, { cause, at: Date.now() });
    const status = { lastHandledReconcileAt: annotations?.[REQUEST], observedGeneration: generation };
    if (one.spec.suspend !== true) {
      const message = await apply(kube, one, repository).then(() => undefined, String);
      const conditions = [{ type: 'Ready', status: message === undefined ? 'True' : 'False', message }];
      Object.assign(
        status,
        { conditions },
        message === undefined && { lastAppliedRevision: `main@${revision}` },
      );
      if (message !== undefined) handled.delete(uid);
    }
    await kube.patch(
      keyOf({ ...one, ...KUSTOMIZATION }),
      { status },
      { kind: 'merge', subresource: 'status' },
    );
  }
  const loop = (async () => {
    for (; !stopped.signal.aborted; await sleep(300)) {
      const { items } = await kube.list<Kustomization>(KUSTOMIZATION).catch(() => ({ items: [] }));
      await Promise.allSettled(items.map(reconcile));
    }
  })();
  return () => (stopped.abort(), loop);
}
