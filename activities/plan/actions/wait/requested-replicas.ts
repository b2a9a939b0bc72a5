/**
 * Finds out whether a run has asked for replicas of a workload. The worker's own records show that, so the answer is the
 * same in a later stage and in a continuation, and needs no permission of the plan's account.
 */
import { LABELS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { operationOf } from '../../../../api/plan/actions/action-defaults.js';
import { positionLabel } from '../../../../api/plan/naming.js';
import type { Snapshot } from '../../../../api/plan/snapshot/snapshot-types.js';
import { RenderError, renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { Action } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';
import { effectOwnerOf } from '../../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../../workflows/plan/contract/tasks.js';
import type { Attempt } from '../../attempt/handler.js';
import type { PriorState } from '../../objects/prior.js';
import { isUnknown } from '../../preflight/needs/need.js';
import { STAND_IN } from '../../../../api/plan/forecast/planned-steps.js';
import { listPlannedSteps } from '../../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../../api/plan/forecast/planned-steps.js';
import { readManifest } from '../objects/documents.js';
import { forwardOwner } from '../objects/object-action.js';

export interface ReplicaRequest {
  action: string;
  replicas: number;
}

/** One object of a manifest that has a replica count. */
interface ScalingWrite {
  at: ActionTask['at'];
  action: Action;
  /** Identifies the cluster. */
  target: string;
  /** Rendered without outputs, and without the parameters that a retry has changed. */
  planned: KubeObject;
}

/**
 * Creates the function that returns the run's last request for an object. It reads each record at most once.
 *
 * @throws if the snapshot or a record cannot be read
 */
export function createReplicaRequestReader(
  attempt: Attempt,
): (object: KubeObject) => Promise<ReplicaRequest | undefined> {
  const records = new Map<string, PriorState | undefined>();
  async function readRecord({ at }: ScalingWrite): Promise<PriorState | undefined> {
    const id = positionLabel(at);
    if (!records.has(id)) {
      const found = await attempt.priors.find({ ...forwardOwner(attempt), at }, undefined, {
        byDigest: false,
      });
      if (!found.ok) throw new Error(found.message);
      records.set(id, found.state);
    }
    return records.get(id);
  }
  return async (object) => {
    const snapshot = await attempt.snapshots?.read(attempt.task.run.snapshot);
    for (const write of snapshot === undefined ? [] : listCandidates(snapshot, object)) {
      const replicas =
        operationOf(write.action) === 'Create'
          ? findCreatedReplicas(write, object, attempt)
          : findRecordedReplicas(write, await readRecord(write), object, attempt);
      if (replicas !== undefined) return { action: write.action.name, replicas };
    }
    return undefined;
  };
}

export const replicasOf = ({ spec }: KubeObject): number | undefined =>
  isObject(spec) && typeof spec.replicas === 'number' ? spec.replicas : undefined;

/** A Create has no record, but marks its objects. */
function findCreatedReplicas(
  { at, planned }: ScalingWrite,
  { metadata: { name, labels = {} } }: KubeObject,
  { task }: Attempt,
): number | undefined {
  const isMarked =
    labels[LABELS.execution] === effectOwnerOf(task.run).uid && labels[LABELS.action] === positionLabel(at);
  return isMarked && mayBeNamed(planned, name) ? replicasOf(planned) : undefined;
}

function findRecordedReplicas(
  { target }: ScalingWrite,
  record: PriorState | undefined,
  { kind, metadata }: KubeObject,
  { action, scope }: Attempt,
): number | undefined {
  const isAbout = ({ key }: Pick<PriorState['after'][number], 'key'>): boolean =>
    key.kind === kind && key.namespace === metadata.namespace && key.name === metadata.name;
  const document = record?.documents.find(isAbout);
  const isWritten = record?.after.some((after) => isAbout(after) && after.untouched !== true) === true;
  if (document === undefined || !isWritten) return undefined;
  // Both sites often have a workload of this name.
  if (document.object?.metadata.uid !== metadata.uid && target !== identifyTarget(action, scope))
    return undefined;
  return document.operation === 'Delete' ? 0 : replicasOf(document.intent);
}

const identifyTarget = ({ target }: Action, scope: RenderScope): string =>
  target === undefined
    ? ''
    : `${renderString(target.kubeconfigSecretRef.name, scope)}/${target.kubeconfigSecretRef.key ?? ''}`;

const mayBeNamed = ({ metadata: { name } }: KubeObject, wanted: string): boolean =>
  name === wanted || name === '*' || isUnknown(name);

/** A plan can wait for each of hundreds of workloads. */
const writesBySnapshot = new WeakMap<Snapshot, ScalingWrite[]>();

/** The last writes come first. Those of other names come last, because only a retry's parameters can make them match. */
function listCandidates(snapshot: Snapshot, { kind, metadata }: KubeObject): ScalingWrite[] {
  const all =
    writesBySnapshot.get(snapshot) ??
    [...listPlannedSteps(snapshot)].flatMap((step) => listScalingWrites(step, snapshot)).reverse();
  writesBySnapshot.set(snapshot, all);
  const ofKind = all.filter(({ planned }) => planned.kind === kind || isUnknown(planned.kind));
  const isNamed = ({ planned }: ScalingWrite): boolean => mayBeNamed(planned, metadata.name);
  return [...ofKind.filter(isNamed), ...ofKind.filter((write) => !isNamed(write))];
}

function listScalingWrites({ at, body }: PlannedStep, { plan }: Snapshot): ScalingWrite[] {
  const { action, params, passed } = body;
  if (action.resource === undefined || !/replicas|toJson/.test(action.resource.manifest)) return [];
  const scope: RenderScope = {
    params,
    passed,
    planName: plan.name,
    executionName: STAND_IN,
    operation: 'Execute',
    mode: STAND_IN,
    outputs: {},
    outputStandIn: STAND_IN,
  };
  try {
    const read = readManifest(action.resource.manifest, scope, {
      hasSelector: action.resource.selector !== undefined,
    });
    const target = identifyTarget(action, scope);
    if (read.ok) return read.objects.map((planned) => ({ at, action, target, planned }));
  } catch (error) {
    if (!(error instanceof RenderError)) throw error;
  }
  // The run has more values, so it may have written any object.
  return [{ at, action, target: STAND_IN, planned: { kind: STAND_IN, metadata: { name: STAND_IN } } }];
}
