/**
 * A release may add a workload to the old site after a move has stopped it. No record has that object, so the site is listed
 * again (S18.12).
 */
import type { Reading, WritingAction } from '../../../api/plan/read-back/types.js';
import type { Action } from '../../../api/plan/types.js';
import { keyOf } from '../../../kube/client.js';
import { planStop } from '../actions/workloads/changes.js';
import { discoverCustomTypes, readSite } from '../actions/workloads/read-site.js';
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

/** A site that cannot be read has no result here, because its recorded objects are reported as not checked. */
export async function readNewcomers(actions: readonly ReadAction[]): Promise<Reading[]> {
  const readings = actions
    .filter((one) => isStepOfMove(one, 'Stop'))
    .map(async (stop): Promise<Reading[]> => {
      const { cluster, action } = stop;
      const { namespaces = [], exclude = [], application } = action.workloads ?? {};
      const site = await cluster
        .read(async (kube, signal) =>
          readSite({ namespaces, exclude, covered: [] }, await discoverCustomTypes({ kube, signal }), {
            kube,
            signal,
          }),
        )
        .catch(() => undefined);
      const written = actions.flatMap((one) => (one.cluster.host === cluster.host ? one.writes : []));
      const running = (site === undefined ? [] : planStop(site))
        .flatMap(({ object, isNeeded }) => (isNeeded ? keyOf(object) : []))
        .filter((key) => !written.some((write) => isSameKey(write.key, key)));
      // To stop it alone would leave it running nowhere.
      const starts = actions.filter(
        (one) => isStepOfMove(one, 'Start') && one.action.workloads?.application === application,
      );
      return [stop, ...starts].flatMap(({ source: { execution, at, name } }, index) =>
        running.map((key) => ({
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
    });
  return (await Promise.all(readings)).flat();
}
