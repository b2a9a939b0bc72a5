/**
 * Detects the controller that Drover replaces. While it runs, both would act on the same executions, so Drover must not
 * start any (S5.14).
 */
import { GROUP } from '../api/core/group.js';
import { countOf } from '../api/core/text.js';
import type { KubeClient } from './client.js';
import { ignoring, isNotFound } from './error.js';
import type { KubeObject } from './object.js';

export interface PreviousControllerOptions {
  /** Substrings of its Deployment names. */
  names: readonly string[];
  /** The namespace to search. Default: all namespaces. */
  namespace?: string;
}

/** Evidence that the previous controller is running. */
export interface ControllerEvidence {
  kind: 'Deployment' | 'Lease';
  namespace: string;
  name: string;
  /** A user-facing description of the evidence. */
  why: string;
}

/** A webhook configuration that does not belong to Drover but intercepts Drover's kinds. */
export interface ForeignWebhook {
  kind: 'ValidatingWebhookConfiguration' | 'MutatingWebhookConfiguration';
  name: string;
  /** Whether Drover objects are rejected while the webhook is unreachable. */
  blocks: boolean;
}

/** Substrings of the Deployment names that bcs-drplan-controller releases use. */
export const PREVIOUS_CONTROLLER_NAMES: readonly string[] = ['drplan-controller'];

/** The name of bcs-drplan-controller's leader election Lease. */
const LEASE_NAME = '65498215.bkbcs.tencent.com';
const PAGE_SIZE = 500;
const TIMEOUT_MS = 10_000;

interface Deployment extends KubeObject {
  status?: { replicas?: number; readyReplicas?: number; terminatingReplicas?: number };
}
export interface Lease extends KubeObject {
  spec?: { holderIdentity?: string; renewTime?: string; leaseDurationSeconds?: number };
}
interface WebhookConfiguration extends KubeObject {
  webhooks?: { failurePolicy?: string; rules?: { apiGroups?: string[] }[] }[];
}

/**
 * Finds evidence that the previous controller is running: a matching Deployment with ready, starting or terminating
 * pods, or a leader Lease that is being renewed.
 *
 * @throws KubeError if the API server is unreachable or denies the request
 */
export async function findPreviousController(
  kube: KubeClient,
  options: PreviousControllerOptions,
): Promise<ControllerEvidence[]> {
  const [deployments, leases] = await Promise.all([
    findDeployments(kube, options),
    findLeases(kube, options),
  ]);
  return [...deployments, ...leases];
}

/** Joins the evidence into one sentence. */
export function describeControllerEvidence(evidence: readonly ControllerEvidence[]): string {
  const found = evidence.map(({ kind, namespace, name, why }) => `${kind} "${namespace}/${name}" ${why}`);
  return found.join(', ');
}

/** Finds other webhook configurations that intercept Drover's kinds, such as those left by the previous controller. */
export async function findForeignWebhooks(kube: KubeClient, own: string): Promise<ForeignWebhook[]> {
  const kinds = ['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'] as const;
  const found = await Promise.all(
    kinds.map(async (kind) => {
      const { items } = await kube.list<WebhookConfiguration>(
        { apiVersion: 'admissionregistration.k8s.io/v1', kind },
        { timeoutMs: TIMEOUT_MS },
      );
      return items.flatMap(({ metadata, webhooks = [] }): ForeignWebhook[] => {
        const matching = webhooks.filter(({ rules = [] }) =>
          rules.some(({ apiGroups = [] }) => apiGroups.includes(GROUP)),
        );
        if (metadata.name === own || matching.length === 0) return [];
        return [
          {
            kind,
            name: metadata.name,
            blocks: matching.some(({ failurePolicy }) => failurePolicy !== 'Ignore'),
          },
        ];
      });
    }),
  );
  return found.flat();
}

async function findDeployments(
  kube: KubeClient,
  { names, namespace }: PreviousControllerOptions,
): Promise<ControllerEvidence[]> {
  const candidates: KubeObject[] = [];
  let next: string | undefined;
  do {
    // List only metadata, because a large cluster has thousands of Deployments.
    const { items, metadata } = await kube.list<KubeObject>(
      { apiVersion: 'apps/v1', kind: 'Deployment' },
      {
        ...(namespace !== undefined && { namespace }),
        metadataOnly: true,
        limit: PAGE_SIZE,
        ...(next !== undefined && { continue: next }),
        timeoutMs: TIMEOUT_MS,
      },
    );
    candidates.push(...items.filter((item) => names.some((name) => item.metadata.name.includes(name))));
    next = metadata.continue || undefined;
  } while (next !== undefined);
  const evidence = await Promise.all(
    candidates.map(async ({ metadata }): Promise<ControllerEvidence[]> => {
      const { name, namespace: at = '' } = metadata;
      const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: at, name };
      const { status } = (await kube.get<Deployment>(key, { timeoutMs: TIMEOUT_MS })) ?? {};
      const { replicas = 0, readyReplicas = 0, terminatingReplicas = 0 } = status ?? {};
      if (replicas === 0 && readyReplicas === 0 && terminatingReplicas === 0) return [];
      const why =
        readyReplicas > 0
          ? `has ${countOf(readyReplicas, 'ready replica')}`
          : `has pods that are ${replicas > 0 ? 'starting' : 'terminating'}`;
      return [{ kind: 'Deployment', namespace: at, name, why }];
    }),
  );
  return evidence.flat();
}

async function findLeases(
  kube: KubeClient,
  { namespace }: PreviousControllerOptions,
): Promise<ControllerEvidence[]> {
  const listed = await kube
    .list<Lease>(
      { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' },
      {
        fieldSelector: `metadata.name=${LEASE_NAME}`,
        timeoutMs: TIMEOUT_MS,
        ...(namespace !== undefined && { namespace }),
      },
    )
    .catch(ignoring(isNotFound));
  return (listed?.items ?? []).flatMap(({ metadata, spec }): ControllerEvidence[] => {
    const { holderIdentity = '', renewTime = '', leaseDurationSeconds = 15 } = spec ?? {};
    // The Lease records its last write by both the holder's clock and the API server's clock.
    const written = [renewTime, ...(metadata.managedFields ?? []).map(({ time = '' }) => time)];
    const renewed = Math.max(...written.map((time) => Date.parse(time)).filter((ms) => !Number.isNaN(ms)));
    // Allow twice the lease duration, because a holder that renews late is still running.
    if (holderIdentity === '' || renewed + 2 * leaseDurationSeconds * 1000 <= kube.now()) return [];
    const { name, namespace: at = '' } = metadata;
    return [{ kind: 'Lease', namespace: at, name, why: `is held by "${holderIdentity}"` }];
  });
}
