/**
 * A release may add a workload to the old site after a move has stopped it. No record has that object, so the site is listed
 * again (S18.12).
 */
import { isStopped } from '../../../api/plan/effects/stops.js';
import { notChecked } from '../../../api/plan/read-back/readings.js';
import type { Reading, WritingAction } from '../../../api/plan/read-back/types.js';
import type { Action } from '../../../api/plan/types.js';
import { ROLLOUT, WORKLOAD_TYPES } from '../../../api/plan/workloads.js';
import { keyOf } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import { listInNamespaces } from '../actions/workloads/read-site.js';
import { isMovable } from '../actions/workloads/site.js';
import { isSameKey } from '../objects/objects.js';
import { describeObject } from './live-site.js';
import type { RecordedWrite } from './recorded-write.js';
import type { ActionCluster } from './targets.js';

interface ReadAction {
  source: WritingAction;
  action: Action;
  cluster: ActionCluster;
  writes: RecordedWrite[];
}

const isStepOfMove = ({ source, action }: ReadAction, operation: 'Stop' | 'Start'): boolean =>
  action.workloads?.application !== undefined &&
  action.workloads.operation === operation &&
  (source.isUnfinished ?? source.isUndone ?? source.isEarlierAttempt ?? source.isProbe) !== true;

/** The check has two seconds, so it lists only the usual kinds. The next survey finds any other. */
const TYPES = [...WORKLOAD_TYPES.filter(({ kind }) => kind !== 'DaemonSet'), ROLLOUT];

async function listRunning({ action, cluster }: ReadAction): Promise<ObjectKey[]> {
  const { namespaces = [], exclude = [] } = action.workloads ?? {};
  const { objects } = await cluster.read((kube, signal) =>
    listInNamespaces(TYPES, namespaces, { kube, signal }),
  );
  return objects
    .filter((one) => isMovable(one, { namespaces, exclude, covered: [] }) && !isStopped(one))
    .map(keyOf);
}

export async function readNewcomers(
  actions: readonly ReadAction[],
  explain: (error: unknown) => string,
): Promise<Reading[]> {
  async function read(stop: ReadAction): Promise<Reading[]> {
    const { cluster, action } = stop;
    const written = actions.flatMap((one) => (one.cluster.host === cluster.host ? one.writes : []));
    const added = (await listRunning(stop)).filter(
      (key) => !written.some((write) => isSameKey(write.key, key)),
    );
    // To stop it alone would leave it running nowhere.
    const starts = actions.filter(
      (one) =>
        isStepOfMove(one, 'Start') && one.action.workloads?.application === action.workloads?.application,
    );
    return [stop, ...starts].flatMap(({ source: { execution, at, name } }, index) =>
      added.map((key) => ({
        execution,
        at,
        name,
        object: describeObject(key, cluster),
        result: 'Undone',
        detail: 'it was deployed after the stop, and runs at the old site',
        endsRecovery: true,
        isPartial: true,
        mayFence: index === 0 || undefined,
      })),
    );
  }
  const readings = actions
    .filter((one) => isStepOfMove(one, 'Stop'))
    .map((stop) => read(stop).catch((error: unknown) => [notChecked(stop.source, explain(error))]));
  return (await Promise.all(readings)).flat();
}
