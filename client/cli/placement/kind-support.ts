import { findRamenCondition, primaryClusterOf } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { findPrimaryOutage } from '../../../api/placement/waits.js';
import { defineKindSupport, type KindSupport, type KindTable, type Subject } from '../core/kind-support.js';
import { oneLine } from '../core/render/text.js';
import { age } from '../core/render/time.js';
import { buildMissingCrdError, formatDrpcPhase, type LoadedDrpc } from './control.js';

const TABLE: KindTable<DRPlacementControl> = {
  header: ['NAME', 'CLUSTER', 'STATE', 'AVAILABLE', 'PEER READY', 'PROTECTED', 'LAST SYNC', 'STUCK'],
  row(control, { now }) {
    const stuck = findRamenCondition(control, 'Stuck');
    // The Available condition describes the last move, as in Ramen, and outlives the cluster.
    const outage = findPrimaryOutage(control);
    return [
      control.metadata.name,
      primaryClusterOf(control) ?? '',
      outage ? `${formatDrpcPhase(control)}, ${outage.cluster} unreachable` : formatDrpcPhase(control),
      outage ? 'Unknown' : (findRamenCondition(control, 'Available')?.status ?? ''),
      ...['PeerReady', 'Protected'].map((type) => findRamenCondition(control, type)?.status ?? ''),
      age(control.status?.lastGroupSyncTime, now),
      stuck?.status === 'True' ? stuck.reason : '',
    ].map(oneLine);
  },
};

const toLoaded = ({ cluster, object }: Subject<DRPlacementControl>): LoadedDrpc => ({
  hub: cluster,
  key: { ...DRPC, namespace: cluster.namespace, name: object.metadata.name },
  control: object,
});

const DRPC_SUPPORT = defineKindSupport<DRPlacementControl>({
  table: TABLE,
  loadDetails: async (subject, view) =>
    (await import('./work/describe.js')).loadPlacementDetails(subject.context, toLoaded(subject), view),
  suggest: async ({ context, object }) => ({
    commands: [],
    notes: (await import('./next-steps.js')).suggestNextSteps(context, object),
  }),
  watch: async (subject, flags) =>
    (await import('./work/watch.js')).watchLoadedDrpc(subject.context, toLoaded(subject), flags),
  groupOutput: {
    describe: async (subject) =>
      (await import('./work/describe.js')).readPlacementDetails(subject.context, toLoaded(subject)),
  },
});

export const findPlacementSupport = (kind: string): KindSupport => ({
  ...(kind === DRPC.kind && DRPC_SUPPORT),
  explainMissingCrd: () => buildMissingCrdError(kind),
});
