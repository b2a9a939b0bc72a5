/** Reads from the records of executions what is in a Namespace or CRD that an undo is about to delete. */
import { nameWithin } from '../../../api/plan/effects/ends.js';
import { renderCluster } from '../../../api/plan/effects/rendered-writes.js';
import { UNKNOWN } from '../../../api/plan/effects/targets.js';
import type { WriteTarget } from '../../../api/plan/effects/targets.js';
import { endedAt, withoutRepeatedRuns } from '../../../api/plan/effects/write-index.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import { findRoot, listFamily } from '../../../api/plan/runs/relations.js';
import { listPartLinks } from '../../../api/plan/runs/links.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { hasContents, isCrd, isNamespace } from '../../../api/plan/undo/contents.js';
import type { RecordedContents } from '../../../api/plan/undo/contents.js';
import type { BridgeActivities } from '../../../workflows/plan/contract/bridge.js';
import { readLiveExecution } from '../executions.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import type { CachedExecution } from '../types.js';
import { describeRun, readSnapshot, type EffectDeps } from './load.js';
import { listPossibleWriters, readWritesInEffect } from './query.js';
import type { Write } from '../../../api/plan/effects/writes.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';

/** One object that still exists keeps its Namespace, so a payload need not list them all. */
const MAX_WRITES = 200;

export function createContentsActivity(
  deps: EffectDeps & { verifier: CallerVerifier },
): Pick<BridgeActivities, 'findContents'> {
  return {
    async findContents(given) {
      const verified = await deps.verifier.task(given);
      if ('reason' in verified) return undefined;
      const { task } = verified;
      const { namespace, plan, snapshot, target = task.run } = task.run;
      const run = await readLiveExecution(deps.kube, namespace, target.name);
      if (run?.metadata.uid !== target.uid) return undefined;
      const body = task.body ?? resolveBody(await deps.snapshots.read(snapshot), task.at);
      const { action, scope } = resolveActionScope(task, body);
      const containers = (task.forward?.outputs?.created ?? []).filter(hasContents);
      return findRecordedContents(deps, run, containers, renderCluster(action, scope, plan.namespace));
    },
  };
}

/** What the undo of each action that has created a Namespace or CRD would be told, by position. */
export async function mapRecordedContents(
  deps: EffectDeps,
  run: DRPlanExecution,
): Promise<Map<string, RecordedContents>> {
  const contents = new Map<string, RecordedContents>();
  let writes: readonly Write[] | undefined;
  for (const { position, status } of listPlacedActions(run.status?.stageStatuses ?? [])) {
    const containers = (status.outputs?.created ?? []).filter(hasContents);
    if (containers.length === 0) continue;
    writes ??= describeRun(run, await readSnapshot(deps, run)).writes;
    const cluster = writes.find((write) => write.position === position)?.target.cluster ?? UNKNOWN;
    contents.set(position, await findRecordedContents(deps, run, containers, cluster));
  }
  return contents;
}

/**
 * @param run the execution that has created the Namespaces and CRDs. The runs of its outer and nested plans are no others.
 * @param cluster as in `WriteTarget`
 * @throws KubeError
 */
async function findRecordedContents(
  deps: EffectDeps,
  run: DRPlanExecution,
  containers: readonly ObjectReference[],
  cluster: string,
): Promise<RecordedContents> {
  const { namespace = '' } = run.metadata;
  const { graph } = deps.caches;
  const roots = [run, findRoot<DRPlanExecution>(graph, run)].flatMap(listPartLinks);
  const family = listFamily(graph, namespace, roots, 'chain');
  const ownUids = new Set(family.map(({ metadata }) => metadata.uid));
  const writes: RecordedContents['writes'] = [];
  for (const other of listCandidates(deps, run, containers)) {
    if (ownUids.has(other.metadata.uid) || writes.length >= MAX_WRITES) continue;
    const loaded = await readWritesInEffect(deps, other, namespace);
    for (const { isRecorded, target } of loaded?.writes ?? []) {
      if (!isRecorded || ![cluster, UNKNOWN].includes(target.cluster)) continue;
      if (!containers.some((container) => mayContain(container, target))) continue;
      // The worker finds an object through any served version.
      const apiVersion = target.group ? `${target.group}/v1` : 'v1';
      const key = {
        apiVersion,
        kind: target.kind,
        namespace: target.namespace || undefined,
        name: target.name,
      };
      writes.push({ key, execution: nameWithin(namespace, other) });
    }
  }
  return {
    writes: writes.slice(0, MAX_WRITES),
    ownStatefulSets: await listCreatedStatefulSets(deps, family),
  };
}

/** A run that had ended before this one began cannot have written into what this one created. */
function listCandidates(
  deps: EffectDeps,
  { metadata, status }: DRPlanExecution,
  containers: readonly ObjectReference[],
): CachedExecution[] {
  const since = Date.parse(status?.continues?.startTime ?? status?.startTime ?? '') || 0;
  const { executions, writes } = deps.caches;
  // The index has no key for a kind.
  if (containers.some(isCrd)) {
    const ended = executions.list().filter((run) => run.stub?.writes !== undefined && endedAt(run) >= since);
    return [...writes.listOpen(), ...withoutRepeatedRuns(ended.sort((a, b) => endedAt(b) - endedAt(a)))];
  }
  const targets = containers.flatMap(({ name }) => [
    { via: 'object' as const, target: { cluster: '', kind: 'Namespace', namespace: '', name } },
    { via: 'object' as const, target: { cluster: '', kind: UNKNOWN, namespace: name, name: UNKNOWN } },
  ]);
  return listPossibleWriters(deps, targets, { namespace: metadata.namespace ?? '' }).filter(
    (run) => run.stub === undefined || endedAt(run) >= since,
  );
}

/** The name of a CRD has its group, but not its kind, which the worker compares. */
function mayContain(container: ObjectReference, object: WriteTarget): boolean {
  const { name } = container;
  if (object.kind === container.kind) return object.name === name;
  if (isNamespace(container)) return object.namespace === name;
  return object.group === name.slice(name.indexOf('.') + 1);
}

async function listCreatedStatefulSets(
  { kube }: EffectDeps,
  family: readonly CachedExecution[],
): Promise<RecordedContents['ownStatefulSets']> {
  const created: ObjectReference[] = [];
  for (const { metadata } of family.filter(({ spec }) => spec.operationType === 'Execute')) {
    const run = await readLiveExecution(kube, metadata.namespace, metadata.name);
    const actions = listActionStatuses(run?.status?.stageStatuses);
    created.push(...actions.flatMap(({ outputs }) => outputs?.created ?? []));
  }
  return created
    .filter(({ kind }) => kind === 'StatefulSet')
    .map(({ namespace, name }) => ({ namespace, name }));
}
