/** Watches the objects that scenarios create, and records the UIDs and contents that each name had. */
import { API_VERSION } from '../../api/core/group.js';
import type { KubeClient } from '../../kube/client.js';
import { createInformer } from '../../kube/informer.js';
import type { Cacheable, Change, Informer } from '../../kube/informer.js';
import type { KubeObject } from '../../kube/object.js';

export const WATCHED_KINDS = {
  DRPlan: API_VERSION,
  DRPlanExecution: API_VERSION,
  Job: 'batch/v1',
  ConfigMap: 'v1',
  Secret: 'v1',
  ControllerRevision: 'apps/v1',
  Localization: 'apps.clusternet.io/v1alpha1',
  Subscription: 'apps.clusternet.io/v1alpha1',
} as const;
export type WatchedKind = keyof typeof WATCHED_KINDS;

/** The history of all objects that had one name. */
export interface ObjectHistory {
  /** The UID of every object that had the name, in order. */
  uids: string[];
  /** The successive contents, without consecutive duplicates. */
  contents: string[];
  exists: boolean;
}

export interface ObjectTracker {
  history(kind: WatchedKind, name: string): ObjectHistory;
  get<T>(kind: WatchedKind, name: string): T | undefined;
  /** The names that begin with the prefix, including those of deleted objects. */
  names(kind: WatchedKind, prefix: string): string[];
  onChange(kind: WatchedKind, handler: (change: Change<Cacheable>) => void): void;
  close(): Promise<void>;
}

/** Starts the watches. Names must be unique across namespaces. */
export async function startObjectTracker(kube: KubeClient): Promise<ObjectTracker> {
  const abort = new AbortController();
  const histories = new Map<string, ObjectHistory>();
  const informers = new Map<WatchedKind, Informer>();
  const running: Promise<void>[] = [];

  for (const [kind, apiVersion] of Object.entries(WATCHED_KINDS) as [WatchedKind, string][]) {
    const informer = createInformer({ kube, apiVersion, kind, backoff: { minMs: 100, maxMs: 1000 } });
    informer.onChange(({ kind: changeKind, object }) => {
      const history = getOrCreateHistory(histories, kind, object.metadata.name);
      history.exists = changeKind === 'set';
      const uid = object.metadata.uid ?? '';
      if (history.uids.at(-1) !== uid) history.uids.push(uid);
      const content = contentOf(kind, object);
      if (changeKind === 'set' && history.contents.at(-1) !== content) history.contents.push(content);
    });
    informers.set(kind, informer);
    running.push(informer.run(abort.signal));
  }
  await Promise.all([...informers.values()].map((informer) => informer.whenSynced()));

  return {
    history: (kind, name) => getOrCreateHistory(histories, kind, name),
    get: (kind, name) =>
      informers
        .get(kind)
        ?.list()
        .find((object) => object.metadata.name === name) as never,
    names: (kind, prefix) =>
      [...histories.keys()]
        .map((key) => key.split('/') as [string, string])
        .flatMap(([of, name]) => (of === kind && name.startsWith(prefix) ? [name] : [])),
    onChange: (kind, handler) => informers.get(kind)?.onChange(handler),
    async close() {
      abort.abort();
      await Promise.all(running);
    },
  };
}

function getOrCreateHistory(
  histories: Map<string, ObjectHistory>,
  kind: string,
  name: string,
): ObjectHistory {
  const key = `${kind}/${name}`;
  const history = histories.get(key) ?? { uids: [], contents: [], exists: false };
  histories.set(key, history);
  return history;
}

/** Serializes the part of an object that actions change. */
function contentOf(kind: WatchedKind, object: Cacheable): string {
  const { data, spec } = object as KubeObject & { data?: unknown; spec?: unknown };
  switch (kind) {
    case 'ConfigMap':
      return JSON.stringify(data ?? {});
    case 'Localization':
    case 'Subscription':
      return JSON.stringify(spec ?? {});
    default:
      return '';
  }
}
