/** Detects a running bridge wherever it runs. A bridge outside the cluster has no Deployment that could be deleted. */
import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION, GROUP } from '../../../api/core/group.js';
import { CLAIM_CONFIG_MAP } from '../../../kube/claim-tokens.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { parseWebhookCallFailure } from '../../../kube/admission-error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';

type Claim = KubeObject & { data?: Record<string, string> };

/** A bridge renews its claim every 20 s, or after 30 s when it takes over from a crashed replica. */
const CLAIM_TTL_MS = 45_000;
const FIELD_MANAGER = 'drover-uninstall';
const NAMESPACE = 'default';

/**
 * Detects a running bridge: one that serves the admission webhooks or renews the claim on the cluster ID.
 *
 * @param options.claimLivesMs a claim that has not been renewed for this long is stale (default 45 s)
 * @param options.onWait called before waiting for the next renewal of a fresh claim
 * @returns a user-facing description of the evidence, or undefined if no bridge was found
 */
export async function findServingBridge(
  kube: KubeClient,
  options: { claimLivesMs?: number; everyMs?: number; onWait?: (seconds: number) => void } = {},
): Promise<string | undefined> {
  if ((await probeWebhooks(kube)).kind === 'answered') return 'a bridge is serving the admission webhooks';
  const { claimLivesMs = CLAIM_TTL_MS, everyMs = 500, onWait } = options;
  const before = await findClaims(kube);
  const ages = await Promise.all(before.map((claim) => measureClaimAge(kube, claim)));
  const remainingMs = claimLivesMs - Math.min(Number.POSITIVE_INFINITY, ...ages);
  if (remainingMs <= 0) return undefined;
  onWait?.(Math.ceil(remainingMs / 1000));
  const known = new Map(before.map((claim) => [claim.metadata.uid, claimContentOf(claim)]));
  const until = performance.now() + remainingMs;
  while (performance.now() < until) {
    await sleep(everyMs);
    const renewed = (await findClaims(kube)).find(
      (claim) => known.get(claim.metadata.uid) !== claimContentOf(claim),
    );
    if (renewed !== undefined) {
      return `a bridge is renewing ConfigMap ${renewed.metadata.namespace}/${CLAIM_CONFIG_MAP}`;
    }
  }
  return undefined;
}

/**
 * Whether the admission webhook responds. `unknown` means that no webhook was called or the caller lacks permission to
 * create.
 */
export type WebhookProbeResult =
  | { kind: 'answered' }
  | { kind: 'unreachable'; why: string }
  | { kind: 'unknown' };

/** Probes the webhook with a dry-run create of a workflow that only the webhook rejects. Nothing is stored. */
export async function probeWebhooks(kube: KubeClient): Promise<WebhookProbeResult> {
  const workflow = {
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { name: 'drover-looks', namespace: NAMESPACE },
    spec: { actions: [{ name: 'a', type: 'Wait', wait: { duration: '1s' }, dependsOn: ['nobody'] }] },
  };
  try {
    await kube.create(workflow, { dryRun: true, fieldManager: FIELD_MANAGER });
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    if (error.message.includes(`admission webhook "validate.${GROUP}" denied`)) return { kind: 'answered' };
    const why = parseWebhookCallFailure(error);
    // A missing permission or CRD is inconclusive.
    return why === undefined ? { kind: 'unknown' } : { kind: 'unreachable', why };
  }
  return { kind: 'unknown' };
}

async function findClaims(kube: KubeClient): Promise<Claim[]> {
  const { items } = await kube.list<Claim>(
    { apiVersion: 'v1', kind: 'ConfigMap' },
    { fieldSelector: `metadata.name=${CLAIM_CONFIG_MAP}` },
  );
  return items;
}

const claimContentOf = ({ data }: Claim): string => data?.['words'] ?? '';

/** Returns the time since another field manager last wrote the claim, using only the API server's clock. */
async function measureClaimAge(kube: KubeClient, { metadata }: Claim): Promise<number> {
  const key: ObjectKey = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    name: metadata.name,
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
  };
  const touched = await kube.patch<Claim>(
    key,
    { metadata: { annotations: { [`${GROUP}/looked`]: 'true' } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER, dryRun: true },
  );
  const latest = (isOurs: boolean): number =>
    Math.max(
      ...(touched.metadata.managedFields ?? [])
        .filter(({ manager }) => (manager === FIELD_MANAGER) === isOurs)
        .map(({ time }) => Date.parse(time ?? '')),
    );
  const age = latest(true) - latest(false);
  return Number.isFinite(age) ? age : 0;
}
