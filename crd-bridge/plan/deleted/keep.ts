/**
 * Copies a run that is in effect before its execution is deleted (S5.68). The copy has another name, so that the old
 * one is free at once.
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | creating the copy, or adding it as an owner | a copy without a status, which counts for nothing | the next attempt, or else the sweep deletes it |
 * | writing its status | a copy beside its source, which counts for nothing | the deletion, or else the sweep deletes it |
 * | the deletion | links to the deleted execution | the sweep |
 */
import { ANNOTATIONS, FIELD_MANAGER } from '../../../api/core/group.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import { isStandby } from '../journal/standby.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import { isPassive } from '../../../api/plan/undo/action-effect.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { hasStarted, isOpenRun, originOf, priorStateOwnerOf } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { keyOf } from '../../../kube/client.js';
import { isAlreadyExists, KubeError } from '../../../kube/error.js';
import { isNamespaceTerminating } from '../../../kube/namespace.js';
import type { KubeMeta } from '../../../kube/object.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import {
  KEEP_RECORDS_WORKFLOW_TYPE,
  sealedKeepRecordsInput,
  sealedKeptRecords,
} from '../../../workflows/plan/contract/keep-records.js';
import type { ActionRuns } from '../../terraform/action-runs.js';
import { readLiveExecution } from '../executions.js';
import { createRetentionView } from '../retention/retention.js';
import type { DrDeps, RunKeeper } from '../types.js';
import { buildCopy, EXECUTION, type UidLink } from './copies.js';
import { decideKeep, describeOverLimit } from './rules.js';

export interface KeepDeps extends Pick<
  DrDeps,
  'caches' | 'cluster' | 'journal' | 'kube' | 'mutex' | 'sealer'
> {
  workflows: Pick<Workflows, 'start' | 'result'>;
  actionRuns: Pick<ActionRuns, 'listOwnedBy'>;
}

const WORKER_TIMEOUT_MS = 60_000;
/** A client that was asked to wait finds the result of its earlier request for this long. */
const RESULT_KEPT_MS = 10_000;

export function createRunKeeper(deps: KeepDeps): RunKeeper {
  const { caches, kube } = deps;
  const view = createRetentionView(caches);
  const attempts = new Map<string, Promise<Warning[]>>();
  return async (run, { isDryRun = false } = {}) => {
    const { name, namespace = '', uid, resourceVersion, annotations } = run.metadata;
    if (!hasStarted(run) || annotations?.[ANNOTATIONS.forceDelete] === 'true') return [];
    if (isStandby(deps)) return [];
    // A run that no worker has begun must not wait for one.
    if (isOpenRun(run) && !hasEffects(run.status)) return [];
    caches.executions.learn(run);
    const cached = caches.graph.find(namespace, { name, uid });
    const decision = cached === undefined ? 'ended' : decideKeep(view, cached);
    if (decision === 'ended' || (await isNamespaceTerminating(kube, namespace))) return [];
    if (decision === 'overLimit') return [asWarning('RunNotKept', describeOverLimit(name))];
    if (isDryRun)
      return [
        asWarning('RunKept', `execution "${name}" is in effect, so a copy would be kept for its revert`),
      ];
    const key = `${uid}/${resourceVersion}`;
    const known = attempts.get(key);
    if (known !== undefined) return known;
    // One at a time, so that the copy of a run finds the copies of its parent and its children.
    const attempt = deps.mutex.run(`deleted runs ${namespace}`, () => copyRun(deps, run));
    attempts.set(key, attempt);
    return attempt.finally(() => setTimeout(() => attempts.delete(key), RESULT_KEPT_MS).unref());
  };
}

async function copyRun(deps: KeepDeps, run: DRPlanExecution): Promise<Warning[]> {
  const { caches, kube } = deps;
  const { name, namespace, uid = '' } = run.metadata;
  const copy = await createCopy(deps, run);
  if (copy === undefined) return [];
  if (mayHaveSecrets(run)) await keepSecrets(deps, run, copy);
  for (const { metadata } of caches.graph.nestedIn(namespace, run.metadata))
    await addOwner(deps, { ...EXECUTION, namespace, name: metadata.name }, copy);
  for (const { metadata } of deps.actionRuns.listOwnedBy(uid))
    await addOwner(
      deps,
      { apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name: metadata.name },
      copy,
    );
  const written = await kube.patch<DRPlanExecution>(
    { ...EXECUTION, namespace, name: copy.name },
    [{ op: 'add', path: '/status', value: run.status }],
    { kind: 'json', subresource: 'status', fieldManager: FIELD_MANAGER },
  );
  caches.executions.learn(written);
  return [
    asWarning(
      'RunKept',
      `execution "${name}" is in effect, so it is kept until it is reverted: drover revert ${copy.name}`,
    ),
  ];
}

/** @returns undefined if the CRD is being deleted */
async function createCopy({ kube }: KeepDeps, run: DRPlanExecution): Promise<UidLink | undefined> {
  const now = new Date(kube.now()).toISOString();
  const wanted = buildCopy(run, await listLastingOwners(kube, run), now);
  const { name, namespace } = wanted.metadata;
  try {
    const { metadata } = await kube.create(wanted, { fieldManager: FIELD_MANAGER });
    return { name, uid: metadata.uid ?? '' };
  } catch (error) {
    if (error instanceof KubeError && /definition is terminating/.test(error.message)) return undefined;
    if (!isAlreadyExists(error)) throw error;
  }
  const found = await readLiveExecution(kube, namespace, name);
  if (found === undefined || originOf(found) !== originOf(run))
    throw new Error(`another execution has the name "${name}"`);
  // This keeps the sweep from deleting it as the rest of a deletion that did not happen.
  const metadata = { uid: found.metadata.uid, annotations: { [ANNOTATIONS.used]: now } };
  await kube.patch(keyOf(wanted), { metadata }, { kind: 'merge' });
  return { name, uid: found.metadata.uid ?? '' };
}

/** The garbage collector would delete a copy whose owners are gone, and that deletion would make another copy. */
async function listLastingOwners(
  kube: KeepDeps['kube'],
  { metadata: { namespace, ownerReferences = [] } }: DRPlanExecution,
): Promise<KubeMeta['ownerReferences']> {
  const lasting = [];
  for (const owner of ownerReferences.filter(({ kind }) => kind === EXECUTION.kind)) {
    const { metadata } = (await readLiveExecution(kube, namespace, owner.name)) ?? {};
    if (metadata?.uid === owner.uid && metadata.deletionTimestamp === undefined)
      lasting.push({ ...EXECUTION, ...owner });
  }
  return lasting;
}

async function addOwner(
  { kube }: KeepDeps,
  key: Parameters<KeepDeps['kube']['get']>[0],
  copy: UidLink,
): Promise<void> {
  const { resourceVersion, ownerReferences: owners = [] } = (await kube.get(key))?.metadata ?? {};
  if (resourceVersion === undefined || owners.some(({ uid }) => uid === copy.uid)) return;
  const ownerReferences = [...owners, { ...EXECUTION, ...copy }];
  await kube.patch(key, { metadata: { resourceVersion, ownerReferences } }, { kind: 'merge' });
}

const WITHOUT_SECRETS = new Set(['HTTP', 'Job', 'Plan', 'Terraform']);

/** Other runs can be deleted while Temporal or the workers are down. */
const mayHaveSecrets = (run: DRPlanExecution): boolean =>
  hasUndoBegun(run) ||
  listActionStatuses(run.status?.stageStatuses).some(
    (action) =>
      action.outputs?.secretOutputsIn !== undefined ||
      !(isPassive(action) || WITHOUT_SECRETS.has(action.type ?? '')),
  );

async function keepSecrets(
  { cluster, kube, sealer, workflows }: KeepDeps,
  run: DRPlanExecution,
  copy: UidLink,
): Promise<void> {
  const { name, namespace = '', uid = '' } = run.metadata;
  const notAfter = new Date(kube.now() + WORKER_TIMEOUT_MS).toISOString();
  // Only a holder of the keyring can predict the ID.
  const [digits] = sealer.digits({ uid, notAfter });
  const workflowId = `dr-keep-records/${cluster}/${namespace}/${name.slice(0, 100)}/${digits}`;
  const input = {
    workflowId,
    notAfter,
    cluster,
    namespace,
    origin: priorStateOwnerOf(run),
    owner: uid,
    copy,
  };
  await workflows.start({
    type: KEEP_RECORDS_WORKFLOW_TYPE,
    workflowId,
    taskQueue: taskQueues(cluster).worker,
    input: { ...input, seal: sealer.seal('keep-records', sealedKeepRecordsInput(input)) },
    memo: { namespace, name, uid },
    summary: `Keep the records of ${name}`.slice(0, 200),
    timeoutMs: WORKER_TIMEOUT_MS,
  });
  const seal = String(await workflows.result(workflowId, WORKER_TIMEOUT_MS));
  if ((await sealer.verify('keep-records', sealedKeptRecords(workflowId), seal)).kind !== 'sealed')
    throw new Error(`the result of ${workflowId} has no worker's seal`);
}
