/** Poll intervals, time limits, and advice for waits that are stuck (P11). Pure. */
import { PLACEMENT_TIMES } from './contract.js';
import type { PlacementTimes } from './contract.js';
import type { Step } from './steps.js';
import type { StuckReason } from './terms.js';

/**
 * Poll intervals by the age of a wait, in milliseconds. The first row whose `before` exceeds the age applies (P11.1).
 */
const POLLS: readonly [before: number, every: number][] = [
  [60_000, 2000],
  [600_000, 10_000],
  [3_600_000, 60_000],
];
const LAST_POLL = 600_000;

/** Merges the given durations with the defaults. */
export const timesOf = (given: Partial<PlacementTimes> | undefined): PlacementTimes => ({
  ...PLACEMENT_TIMES,
  ...given,
});

/** The delay until the next poll for a wait of this age, unless a signal arrives first. */
export function pollAfter(ageMs: number, { pollScale }: Pick<PlacementTimes, 'pollScale'>): number {
  const age = ageMs / pollScale;
  const [, every] = POLLS.find(([before]) => age < before) ?? [0, LAST_POLL];
  return Math.max(1, Math.round(every * pollScale));
}

/**
 * The poll delay for a wait that may last for days. After a disaster every application waits for the failed cluster. If
 * the recovered ones polled every two seconds, they would delay those that are still failing over.
 */
export const patientPollAfter = (ageMs: number, times: Pick<PlacementTimes, 'pollScale'>): number =>
  pollAfter(Math.max(ageMs, 600_000 * times.pollScale), times);

/** The age at which a wait is stuck, or undefined for never. */
export const boundMs = (bound: Step['bound'] | 'delete', times: PlacementTimes): number | undefined =>
  bound === 'none' ? undefined : times[bound];

/**
 * The meaning of each `Stuck` reason and how to fix it. Names in braces are filled in. `todo` is stored in carried
 * state: see `upgrade-messages.ts`.
 */
export const STUCK: Record<StuckReason, { means: string; todo: string }> = {
  ClusterUnreachable: {
    means: 'a cluster does not respond: the cluster or its agents are unavailable',
    todo: 'bring {cluster} back, and it goes on by itself; if it is lost: while relocating, ask for a Failover; while deleting or cleaning up, `drover placement abandon {name} {cluster} -n {namespace}`',
  },
  WorkNotApplied: {
    means: 'an agent has not applied a manifest',
    todo: 'look at ManifestWork {work} in namespace {cluster} of the hub and at the work agent of {cluster}; `drover placement resolve {name} {plan}/{step}/retry -n {namespace}` drives it again',
  },
  WorkConflict: {
    means: 'a foreign finalizer, a user or another controller is blocking or changing an object that Drover wrote',
    todo: 'find out who writes the ManifestWork or PlacementDecision of {name}, or holds it by a finalizer, and let it be; it is written again once a minute',
  },
  TargetNotSecondary: {
    means: 'the target has no VolumeReplicationGroup in state Secondary, so it cannot take over',
    todo: 'look at the VolumeReplicationGroup on {cluster}: the conditions say what is missing',
  },
  NotFenced: {
    means: 'Metro: the old primary may still be writing',
    todo: 'set `clusterFence: Fenced` (or, once it is off for sure, `ManuallyFenced`) in DRCluster {cluster}',
  },
  MaintenanceModePending: {
    means: 'the target\'s storage is not ready for a failover',
    todo: 'look at the MaintenanceModes on {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` goes on without',
  },
  StorageIdentifiersUnknown: {
    means: 'the storage of the volumes is unknown, because neither the view nor an S3 store responds',
    todo: 'make one of the S3 stores reachable; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` goes on without MaintenanceMode',
  },
  FinalSyncPending: {
    means: 'the old primary has not finished its final sync; the application is stopped from R3 onward',
    todo: 'look at the VolumeReplicationGroup on {cluster}; at R4, `drover placement resolve {name} {plan}/R4/skip -n {namespace}` leaves the sync to the demotion',
  },
  VolumesInUse: {
    means: 'volumes are in use, or their PersistentVolumeClaims are not deleted',
    todo: 'end what uses them on {cluster}; delete the PersistentVolumeClaims of StatefulSets and of discovered applications by hand',
  },
  DataNotProtected: {
    means: 'the last writes of the old primary have not been replicated to its peer',
    todo: 'look at the storage replication between the clusters; if the peer is lost for good see "By hand" in docs/placement/overview.md',
  },
  RestorePending: {
    means: 'the target has not restored the objects or the volumes yet',
    todo: 'look at the VolumeReplicationGroup on {cluster}, conditions DataReady and ClusterDataReady, and at its S3 stores',
  },
  StoreUnknown: {
    means: 'no S3 store responds, and the next step depends on its content',
    todo: 'make one of the S3 stores reachable',
  },
  Forbidden: {
    means: 'the hub rejects a write',
    todo: 'give the account of --placement-service-account what the message names; nothing is lost meanwhile',
  },
  Superseded: {
    means:
      'another controller is writing with a higher fence number: another hub or Drover installation manages the same clusters',
    todo: 'end the other one; then `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
  },
  TwoPrimaries: {
    means: 'both clusters are primary',
    todo: 'decide by hand which copy counts: see "Two primaries" in docs/placement/overview.md',
  },
};

/** The advice for a Stuck reason, with the object's names filled in. */
export const adviceOf = (
  reason: StuckReason,
  names: { cluster: string; name: string; namespace: string; work: string; step: string; plan: number },
): string =>
  STUCK[reason].todo.replace(/\{(cluster|name|namespace|work|step|plan)\}/g, (_, key: keyof typeof names) =>
    String(names[key]),
  );

/** A Go duration with milliseconds, such as `1m2.5s`. */
export function goDuration(ms: number): string {
  const hours = Math.floor(ms / 3_600_000);
  const minutes = Math.floor((ms % 3_600_000) / 60_000);
  const seconds = (ms % 60_000) / 1000;
  return `${hours > 0 ? `${hours}h` : ''}${hours > 0 || minutes > 0 ? `${minutes}m` : ''}${seconds}s`;
}

/** Advice on how to end a pause (P13.4). */
export const wayOutOfPause = ({
  name,
  namespace,
  plan,
}: {
  name: string;
  namespace: string;
  plan: number;
}): string =>
  `Make the spec say where the application is, or ask for a Failover; one that the spec names already begins by \`drover placement resolve ${name} ${plan}/pause/retry -n ${namespace}\``;
