/** What a step works with, and the reads that many steps share. */
import type { Encrypt, HubIdentity } from '../../../api/migration/hub-key.js';
import {
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
  type ManifestWork,
} from '../../../api/migration/hub-kinds.js';
import type { MigrationRun } from '../../../api/migration/voucher.js';
import type { KubeClient, ListOptions } from '../../../kube/client.js';
import { listPages } from '../../../kube/pages.js';
import { isKindMissing, type JudgeError } from '../shared/step-errors.js';

/** The part of a Kubernetes client that steps use. */
export type HubClient = Pick<KubeClient, 'get' | 'list' | 'create' | 'replace' | 'delete' | 'now' | 'raw'>;

/** One hub, as its agent sees it. */
export interface Hub {
  name: string;
  /** Of the agent: Placements are looked up there. */
  namespace: string;
  kube: HubClient;
  identity: HubIdentity;
  encrypt: Encrypt;
  /** Public keys of the global hub. */
  voucherKeys(): readonly string[];
  judge: JudgeError;
  clock: { now(): number; /** @returns what cancels it */ after(ms: number, then: () => void): () => void };
  /** Tells which cluster may have changed; undefined: any. A hint only. @returns what ends it */
  onChange(listener: (cluster: string | undefined) => void): () => void;
  /** What was seen earlier. Losing it costs time, and nothing else. */
  sightings: { get(key: string): string | undefined; set(key: string, value: string): unknown };
}

/** A hub during one step of one run. */
export interface StepContext extends Hub {
  run: Pick<MigrationRun, 'uid' | 'epoch' | 'name' | 'to'>;
  step: string;
  signal: AbortSignal;
  /** In a step that brings a credential: when the global hub stated it. */
  issuedAt?: number;
}

/** The same for a task from Temporal, whose voucher says more. */
export interface TaskContext extends StepContext {
  run: MigrationRun;
}

/** Reads a ManagedCluster from the API server. */
export const readCluster = ({ kube }: Hub, name: string): Promise<ManagedCluster | undefined> =>
  kube.get({ ...HUB_KINDS.cluster, name });

/** Name of the ManifestWork that holds a cluster's klusterlet. */
export const klusterletWorkName = (cluster: string): string => `${cluster}-klusterlet`;

/** Reads that ManifestWork from the API server. */
export const readKlusterletWork = ({ kube }: Hub, cluster: string): Promise<ManifestWork | undefined> =>
  kube.get({ ...HUB_KINDS.work, namespace: cluster, name: klusterletWorkName(cluster) });

/** Reads a cluster's KlusterletAddonConfig. Not every hub has the kind. */
export const readAddonConfig = ({ kube }: Hub, name: string): Promise<HubObject | undefined> =>
  ifInstalled(kube.get<HubObject>({ ...HUB_KINDS.addonConfig, namespace: name, name }));

/** The answer, or undefined where the hub does not have the kind. */
export const ifInstalled = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (isKindMissing(error)) return undefined;
    throw error;
  });

/** All objects of a kind, with no more than a page in memory. */
export async function* objectsOf<T = HubObject>(
  { kube }: Hub,
  type: { apiVersion: string; kind: string },
  options?: ListOptions,
): AsyncGenerator<T> {
  for await (const page of listPages<T>(kube, type, options)) yield* page.items;
}

/** The object with other annotations; undefined removes one. */
export function annotated<T extends HubObject>(object: T, changes: Record<string, string | undefined>): T {
  const entries = Object.entries({ ...object.metadata.annotations, ...changes }).filter(
    ([, value]) => value !== undefined,
  );
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(entries) } };
}
