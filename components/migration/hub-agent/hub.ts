/** The context that steps run in, and the reads that they share. */
import type { EncryptForHub, HubIdentity } from '../../../api/migration/hub-key.js';
import {
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
  type ManifestWork,
} from '../../../api/migration/hub-kinds.js';
import type { MigrationRun } from '../../../api/migration/signed-token.js';
import type { KubeClient, ListOptions } from '../../../kube/client.js';
import { listPages } from '../../../kube/pages.js';
import { isKindNotFound } from '../../../kube/error.js';
import type { StepErrorClassifier } from '../../../activities/migration/shared/step-errors.js';

/** The part of a Kubernetes client that steps use. */
export type HubClient = Pick<KubeClient, 'get' | 'list' | 'create' | 'replace' | 'delete' | 'now' | 'raw'>;

/** An agent's view of its hub. */
export interface AgentHub {
  name: string;
  /** The agent's namespace, where Placements are looked up. */
  namespace: string;
  kube: HubClient;
  identity: HubIdentity;
  encrypt: EncryptForHub;
  /** The global hub's public keys, which verify signed tokens. */
  tokenKeys(): readonly string[];
  classifyError: StepErrorClassifier;
  clock: {
    now(): number;
    /** @returns a function that cancels the timer */ after(ms: number, then: () => void): () => void;
  };
  /**
   * Reports which cluster may have changed, or undefined if any may have. This is only a hint.
   *
   * @returns a function that unsubscribes
   */
  onChange(listener: (cluster: string | undefined) => void): () => void;
  /** A cache of earlier observations. Losing it only costs time. */
  observations: { get(key: string): string | undefined; set(key: string, value: string): unknown };
}

/** The context for one step of one run. */
export interface HubStepContext extends AgentHub {
  run: Pick<MigrationRun, 'uid' | 'epoch' | 'name' | 'to'>;
  step: string;
  signal: AbortSignal;
  /** For a step that delivers a credential: the time at which the global hub signed it. */
  issuedAt?: number;
}

/** The context for a Temporal task, whose signed token describes the run in full. */
export interface HubTaskContext extends HubStepContext {
  run: MigrationRun;
}

export const readManagedCluster = ({ kube }: AgentHub, name: string): Promise<ManagedCluster | undefined> =>
  kube.get({ ...HUB_KINDS.cluster, name });

/** Name of the ManifestWork that holds a cluster's klusterlet. */
export const klusterletWorkName = (cluster: string): string => `${cluster}-klusterlet`;

export const readKlusterletWork = ({ kube }: AgentHub, cluster: string): Promise<ManifestWork | undefined> =>
  kube.get({ ...HUB_KINDS.work, namespace: cluster, name: klusterletWorkName(cluster) });

/** Reads a cluster's KlusterletAddonConfig. Not every hub has this CRD. */
export const readAddonConfig = ({ kube }: AgentHub, name: string): Promise<HubObject | undefined> =>
  ifInstalled(kube.get<HubObject>({ ...HUB_KINDS.addonConfig, namespace: name, name }));

/** Resolves to the response, or to undefined if the hub does not have the CRD. */
export const ifInstalled = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (isKindNotFound(error)) return undefined;
    throw error;
  });

/** Yields all objects of a kind, holding at most one page in memory. */
export async function* iterateHubObjects<T = HubObject>(
  { kube }: AgentHub,
  type: { apiVersion: string; kind: string },
  options?: ListOptions,
): AsyncGenerator<T> {
  for await (const page of listPages<T>(kube, type, options)) yield* page.items;
}

/** Returns the object with updated annotations. An undefined value removes the annotation. */
export function withHubAnnotations<T extends HubObject>(
  object: T,
  changes: Record<string, string | undefined>,
): T {
  const entries = Object.entries({ ...object.metadata.annotations, ...changes }).filter(
    ([, value]) => value !== undefined,
  );
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(entries) } };
}
