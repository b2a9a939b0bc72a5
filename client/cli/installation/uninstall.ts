/** Removes an installation in an order that leaves no object stuck terminating: runs, Deployments, webhooks, CRDs. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ANNOTATIONS,
  API_VERSION,
  FIELD_MANAGER,
  FINALIZERS,
  GROUP,
  LABELS,
} from '../../../api/core/group.js';
import type { KindName } from '../../../api/core/kind-descriptor.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { KINDS as OWN_KINDS } from '../../../api/kinds.js';
import { REPORT_TYPE } from '../../../api/plan/report/names.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { ignoring, isConflict, isForbidden, isNotFound, KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';

/** The fields of an execution that uninstall needs. */
export interface FoundExecution {
  namespace: string;
  name: string;
  uid: string;
  hasEnded: boolean;
  /** Whether it has a finalizer of Drover or of the previous controller. */
  hasFinalizer: boolean;
}

/** The parts of an installation that exist in the cluster. */
export interface Installation {
  executions: readonly FoundExecution[];
  plans: number;
  workflows: number;
  reports: number;
  /** The Deployments of the bridge and the worker. */
  deployments: readonly ObjectKey[];
  webhooks: readonly ObjectKey[];
  /** The CRDs to delete: those of the plan API group, and those of every other Drover group that has no objects. */
  kinds: readonly ObjectKey[];
  /**
   * Other Drover API groups that have objects. Their CRDs are kept, because the objects represent external resources.
   */
  groupsInUse: readonly string[];
}

type Type = Pick<ObjectKey, 'apiVersion' | 'kind'>;

const KNOWN_FINALIZERS: readonly string[] = Object.values(FINALIZERS);
const COMPONENT_SELECTOR = 'app.kubernetes.io/name=drover';
const POLLS_PER_REQUEUE = 20;
const WEBHOOKS = ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'];

/**
 * Finds the parts of an installation.
 *
 * @throws KubeError if a read is forbidden
 */
export async function findInstallation(kube: KubeClient): Promise<Installation> {
  const others = OWN_KINDS.filter(({ group }) => group !== GROUP);
  const groupsInUse = await findGroupsInUse(kube, others);
  const removableKinds = OWN_KINDS.filter(({ group }) => !groupsInUse.includes(group));
  const [executions, plans, workflows, reports, deployments, webhooks, kinds] = await Promise.all([
    findExecutions(kube),
    countObjects(kube, { apiVersion: API_VERSION, kind: 'DRPlan' }),
    countObjects(kube, { apiVersion: API_VERSION, kind: 'DRWorkflow' }),
    countObjects(kube, REPORT_TYPE),
    kube.list({ apiVersion: 'apps/v1', kind: 'Deployment' }, { labelSelector: COMPONENT_SELECTOR }),
    findDroverWebhooks(kube),
    filterExisting(
      kube,
      removableKinds.map(({ plural, group }) => ({
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        name: `${plural}.${group}`,
      })),
    ),
  ]);
  const programs = deployments.items.map(({ metadata: { name, namespace = '' } }) => ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace,
    name,
  }));
  return { executions, plans, workflows, reports, deployments: programs, webhooks, kinds, groupsInUse };
}

async function findGroupsInUse(kube: KubeClient, kinds: readonly KindName[]): Promise<string[]> {
  const groups = new Set<string>();
  for (const { group, version, kind } of kinds)
    if ((await countObjects(kube, { apiVersion: `${group}/${version}`, kind })) > 0) groups.add(group);
  return [...groups];
}

/** Returns the Drover webhook configurations that exist. */
export const findDroverWebhooks = (kube: KubeClient): Promise<ObjectKey[]> =>
  filterExisting(
    kube,
    WEBHOOKS.map((kind) => ({ apiVersion: 'admissionregistration.k8s.io/v1', kind, name: 'drover' })),
  );

async function findExecutions(kube: KubeClient): Promise<FoundExecution[]> {
  const found: FoundExecution[] = [];
  for await (const { metadata, status } of iterateObjects<DRPlanExecution>(kube, {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
  })) {
    found.push({
      namespace: metadata.namespace ?? '',
      name: metadata.name,
      uid: metadata.uid ?? '',
      hasEnded: isTerminalExecution(status?.phase),
      hasFinalizer: metadata.finalizers?.some((finalizer) => KNOWN_FINALIZERS.includes(finalizer)) ?? false,
    });
  }
  return found;
}

async function countObjects(kube: KubeClient, type: Type): Promise<number> {
  let objects = 0;
  for await (const _ of iterateObjects(kube, type, true)) objects += 1;
  return objects;
}

/** Yields all objects of a Drover kind, or none if its CRD is already deleted. */
async function* iterateObjects<T>(kube: KubeClient, type: Type, metadataOnly = false): AsyncGenerator<T> {
  try {
    for await (const page of listPages<T>(kube, type, { metadataOnly })) yield* page.items;
  } catch (error) {
    if (!isKindMissing(error)) throw error;
  }
}

const isKindMissing = (error: unknown): boolean =>
  error instanceof KubeError && (error.reason === 'KindNotFound' || error.code === 404);

async function filterExisting(kube: KubeClient, keys: readonly ObjectKey[]): Promise<ObjectKey[]> {
  const found = await Promise.all(keys.map((key) => kube.get(key)));
  return keys.filter((_, index) => found[index] !== undefined);
}

/**
 * Cancels all unfinished executions and waits for them to finish.
 *
 * @param options.onWait called on each poll with the number of unfinished executions
 * @returns the executions that were still unfinished at the timeout
 * @throws KubeError if a cancellation is rejected, for example because no bridge serves the webhooks
 */
export async function cancelAllExecutions(
  kube: KubeClient,
  options: { timeoutMs: number; everyMs?: number; onWait: (remaining: number) => void },
): Promise<FoundExecution[]> {
  const { timeoutMs, everyMs = 1000, onWait } = options;
  const until = performance.now() + timeoutMs;
  const requested = new Set<string>();
  for (;;) {
    // List again on every poll, because users can start runs until the webhooks and CRDs are deleted.
    const live = (await findExecutions(kube)).filter(({ hasEnded }) => !hasEnded);
    if (live.length === 0 || performance.now() >= until) return live;
    for (const { namespace, name, uid } of live) {
      if (requested.has(uid)) continue;
      await kube
        .patch(
          { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name },
          { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
          { kind: 'merge', fieldManager: FIELD_MANAGER },
        )
        .catch(ignoring(isNotFound));
      requested.add(uid);
    }
    onWait(live.length);
    await sleep(everyMs);
  }
}

/** Deletes objects and waits for them to disappear. Returns those that still exist at the timeout. */
export async function deleteAllAndWait(
  kube: KubeClient,
  keys: readonly ObjectKey[],
  { timeoutMs, everyMs = 250 }: { timeoutMs: number; everyMs?: number },
): Promise<ObjectKey[]> {
  // Delete Deployments in the foreground, because their pods keep acting until they terminate.
  for (const key of keys)
    await kube.delete(key, { propagationPolicy: key.kind === 'Deployment' ? 'Foreground' : 'Background' });
  const until = performance.now() + timeoutMs;
  for (let polls = 1; ; polls += 1) {
    const remaining = await filterExisting(kube, keys);
    if (remaining.length === 0 || performance.now() >= until) return remaining;
    if (polls % POLLS_PER_REQUEUE === 0) await requeueCrds(kube, remaining);
    await sleep(everyMs);
  }
}

/**
 * If the API server's first cleanup of a CRD fails and its retry conflicts, it waits for a resync, which takes up to five
 * minutes. Any change to the CRD enqueues it again.
 */
async function requeueCrds(kube: KubeClient, keys: readonly ObjectKey[]): Promise<void> {
  const patch = { metadata: { annotations: { [`${GROUP}/requeued-at`]: new Date().toISOString() } } };
  for (const key of keys.filter(({ kind }) => kind === 'CustomResourceDefinition')) {
    // The deletion itself needs no permission to patch.
    await kube
      .patch(key, patch, { kind: 'merge', fieldManager: FIELD_MANAGER })
      .catch(ignoring(isNotFound, isForbidden));
  }
}

/** Removes Drover's finalizers from executions so that they can be deleted without a bridge. */
export async function removeExecutionFinalizers(kube: KubeClient): Promise<number> {
  let released = 0;
  for (const { namespace, name, hasFinalizer } of await findExecutions(kube)) {
    if (hasFinalizer && (await removeFinalizers(kube, namespace, name))) released += 1;
  }
  return released;
}

async function removeFinalizers(kube: KubeClient, namespace: string, name: string): Promise<boolean> {
  const key = { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name };
  for (;;) {
    const now = await kube.get<DRPlanExecution>(key);
    const held = now?.metadata.finalizers ?? [];
    const finalizers = held.filter((finalizer) => !KNOWN_FINALIZERS.includes(finalizer));
    if (now === undefined || finalizers.length === held.length) return false;
    const { resourceVersion } = now.metadata;
    try {
      await kube.patch(
        key,
        { metadata: { finalizers, resourceVersion } },
        { kind: 'merge', fieldManager: FIELD_MANAGER },
      );
      return true;
    } catch (error) {
      if (isNotFound(error)) return false;
      if (!isConflict(error)) throw error;
    }
  }
}

/** Deletes plan snapshots. They have no Drover owner, so garbage collection does not delete them. */
export async function removeSnapshots(kube: KubeClient): Promise<number> {
  const type = { apiVersion: 'apps/v1', kind: 'ControllerRevision' };
  const selection = { labelSelector: LABELS.snapshot, metadataOnly: true };
  let removed = 0;
  for await (const page of listPages<KubeObject>(kube, type, selection)) {
    for (const { metadata } of page.items) {
      const { name, namespace = '', uid = '' } = metadata;
      await kube.delete({ ...type, namespace, name }, { uid }).catch(ignoring(isNotFound));
      removed += 1;
    }
  }
  return removed;
}
