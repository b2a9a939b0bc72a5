/** The plans' ServiceAccount and the Secret that their actions send, to test permissions and redaction. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pollFor } from '../support/poll.js';
import { API_VERSION } from '../../api/core/group.js';
import type { KubeClient } from '../../kube/client.js';
import { createAccount } from '../support/accounts.js';
import { historyTexts } from '../support/histories.js';
import { retryUnderFaults, createUnderFaults } from './retry.js';
import type { ViolationReporter } from './oracle.js';
import type { SystemUnderTest } from './system-under-test.js';

/**
 * The ServiceAccount of plans that do not use the controller's identity. It has permissions only in its own namespace.
 */
export const ACCOUNT = 'mover';
/** The Secret whose value every HTTP action sends. */
export const SECRET = { name: 'credentials', key: 'token' };
/** A namespace in which the ServiceAccount has no permissions. */
export const FOREIGN_NAMESPACE = 'default';

const CANARY = 'canary-5e1f6b0a9c3d';
const CANARY_ENCODINGS = [CANARY, Buffer.from(CANARY).toString('base64').replace(/=+$/, '').slice(0, -1)];

/** Creates the ServiceAccount and the Secret in the plans' namespace. */
export async function createTenant(kube: KubeClient, namespace: string): Promise<void> {
  const every = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];
  await createUnderFaults(() =>
    createAccount(kube, { namespace, name: ACCOUNT }, [
      { apiGroups: [''], resources: ['configmaps'], verbs: every },
      { apiGroups: ['batch'], resources: ['jobs'], verbs: every },
      { apiGroups: [''], resources: ['pods', 'pods/log'], verbs: ['get', 'list', 'watch'] },
      { apiGroups: [''], resources: ['secrets'], resourceNames: [SECRET.name], verbs: ['get'] },
    ]),
  );
  await createUnderFaults(() =>
    kube.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: SECRET.name, namespace },
      stringData: { [SECRET.key]: CANARY },
    }),
  );
}

/** Checks that the secret appears in neither the execution nor the history of its run. */
export async function checkRunForLeaks(
  system: SystemUnderTest,
  { name, object, workflowId }: { name: string; object: unknown; workflowId: string },
  report: ViolationReporter,
): Promise<void> {
  checkForLeak(`execution ${name}`, JSON.stringify(object), report);
  // Retry, because faults kill Temporal.
  const texts = await pollFor(
    `the history of ${workflowId}`,
    () => historyTexts(system.temporal, workflowId).catch(() => undefined),
    300_000,
  );
  checkForLeak(`the history of ${workflowId}`, texts, report);
}

/** Checks that the secret does not appear in plans, executions, snapshots, Events, ConfigMaps, Jobs or logs. */
export async function checkClusterForLeaks(
  system: SystemUnderTest,
  report: ViolationReporter,
): Promise<void> {
  for (const [apiVersion, kind] of [
    [API_VERSION, 'DRPlan'],
    [API_VERSION, 'DRPlanExecution'],
    ['apps/v1', 'ControllerRevision'],
    ['events.k8s.io/v1', 'Event'],
    ['v1', 'ConfigMap'],
    ['batch/v1', 'Job'],
  ] as const) {
    const { items } = await retryUnderFaults(() => system.kube.list({ apiVersion, kind }));
    for (const item of items) checkForLeak(`${kind} ${item.metadata.name}`, JSON.stringify(item), report);
  }
  const logs = join(system.root, 'logs');
  for (const file of await readdir(logs))
    checkForLeak(file, await readFile(join(logs, file), 'utf8'), report);
}

function checkForLeak(where: string, text: string, report: ViolationReporter): void {
  const at = Math.max(...CANARY_ENCODINGS.map((form) => text.indexOf(form)));
  if (at < 0) return;
  const before = text.slice(Math.max(0, at - 100), at).replaceAll(/\s+/g, ' ');
  report(`${where} contains a secret, after: ${before}`);
}
