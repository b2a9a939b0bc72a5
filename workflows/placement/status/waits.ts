/** Poll intervals, time limits, and advice for waits that are stuck (P11). Pure. */
import { PLACEMENT_TIMES } from '../contract.js';
import type { PlacementTimes } from '../contract.js';
import type { PlacementStep } from '../moves/steps.js';
import type { StuckReason } from '../terms.js';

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
export const withDefaultTimes = (given: Partial<PlacementTimes> | undefined): PlacementTimes => ({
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
export const slowPollAfter = (ageMs: number, times: Pick<PlacementTimes, 'pollScale'>): number =>
  pollAfter(Math.max(ageMs, 600_000 * times.pollScale), times);

/** Whether many placements were waiting for the same cluster as of an observation (P11.6). */
export const isCrowded = (obs: { isCrowded?: boolean } | undefined): boolean => obs?.isCrowded === true;

export const crowdedPollAfter = (ageMs: number, times: Pick<PlacementTimes, 'pollScale'>): number =>
  Math.max(pollAfter(ageMs, times), Math.round(30_000 * times.pollScale));

/** How often an idle placement checks objects whose changes cause no signal. */
export const restingPollMs = ({ pollScale, repair }: PlacementTimes): number =>
  Math.max(LAST_POLL * pollScale, repair);

/** The age at which a wait is stuck, or undefined for never. */
export const boundMs = (
  bound: PlacementStep['bound'] | 'delete',
  times: PlacementTimes,
): number | undefined => (bound === 'none' ? undefined : times[bound]);

/** The meaning of each `Stuck` reason and how to fix it. Names in braces are filled in. */
export const STUCK_REASONS: Record<StuckReason, { means: string; todo: string }> = {
  ClusterUnreachable: {
    means: 'a cluster does not respond: the cluster or its agents are unavailable',
    todo: 'restore {cluster}, and the operation resumes automatically; if the cluster is lost, request a Failover during a relocate, or run `drover placement abandon {name} {cluster} -n {namespace}` during deletion or cleanup',
  },
  WorkNotApplied: {
    means: 'an agent has not applied a manifest',
    todo: 'check ManifestWork {work} in namespace {cluster} on the hub, and the work agent of {cluster}; `drover placement resolve {name} {plan}/{step}/retry -n {namespace}` retries the step',
  },
  WorkConflict: {
    means:
      'a foreign finalizer, a user or another controller is blocking or changing an object that Drover wrote',
    todo: 'find and stop whatever modifies the ManifestWork or PlacementDecision of {name} or blocks it with a finalizer; Drover rewrites it once a minute',
  },
  TargetNotSecondary: {
    means: 'the target has no VolumeReplicationGroup in state Secondary, so it cannot take over',
    todo: 'check the conditions of the VolumeReplicationGroup on {cluster} to see what is missing',
  },
  NotFenced: {
    means: 'Metro: the old primary may still be writing',
    todo: 'set `clusterFence: Fenced` (or `ManuallyFenced`, if you are sure that the cluster is down) in DRCluster {cluster}',
  },
  MaintenanceModePending: {
    means: "the target's storage is not ready for a failover",
    todo: 'check the MaintenanceModes on {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues without them',
  },
  StorageIdentifiersUnknown: {
    means: 'the storage of the volumes is unknown, because neither the view nor an S3 store responds',
    todo: 'make one of the S3 stores reachable; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues without MaintenanceMode',
  },
  FinalSyncPending: {
    means: 'the old primary has not finished its final sync; the application is stopped from R3 onward',
    todo: 'check the VolumeReplicationGroup on {cluster}; at R4, `drover placement resolve {name} {plan}/R4/skip -n {namespace}` skips the final sync and relies on the demotion to sync',
  },
  VolumesInUse: {
    means: 'volumes are in use, or their PersistentVolumeClaims are not deleted',
    todo: 'stop the workloads that use the volumes on {cluster}; delete the PersistentVolumeClaims of StatefulSets and discovered applications manually',
  },
  DataNotProtected: {
    means: 'the last writes of the old primary have not been replicated to its peer',
    todo: 'check the storage replication between the clusters; if the peer is permanently lost, see "Manual recovery" in the Drover manual',
  },
  NoClaimsProtected: {
    means:
      'no PersistentVolumeClaim is protected, or a deployed one is not, and the next step would delete the only copy of any unprotected one',
    todo: 'if the application has volumes, label their claims to match spec.pvcSelector (at F9, copy their data from {cluster} instead); if it has none, run `kubectl annotate drpc {name} dr.bkbcs.tencent.com/no-data=true -n {namespace}`, or list the claims that it may lose in place of true; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues and deletes the unprotected volumes on {cluster}',
  },
  CopyIncomplete: {
    means: 'the primary has completed no sync since its deployment, the last failover or a test',
    todo: 'wait for the sync, or check the storage replication from {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` moves the application anyway',
  },
  CopyOld: {
    means:
      'the last sync is more than three intervals old, so a failover would lose the writes since, and a relocation would stop the application and then wait',
    todo: 'check the storage replication from {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` stops the application anyway, until its last writes are copied',
  },
  SourceStillPrimary: {
    means:
      'a failover started from an incomplete or old copy, and its cleanup would overwrite the only whole one',
    todo: '`drover placement failover {name} {cluster} -n {namespace}` returns to the whole copy, and loses the writes since the failover; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` keeps the incomplete data, and overwrites {cluster}. Save what you need from the other side first',
  },
  SourceRecovered: {
    means: 'a move would leave a healthy primary, but its request has waited or an apply has repeated it',
    todo: 'relocate to {cluster} to stay there, or request the move again with `drover placement`',
  },
  RestorePending: {
    means: 'the target has not restored the objects or the volumes yet',
    todo: 'check the DataReady and ClusterDataReady conditions of the VolumeReplicationGroup on {cluster}, and its S3 stores',
  },
  ClaimsNotStored: {
    means: 'the S3 store from which the target would restore lacks a protected claim, or no store is usable',
    todo: 'copy the missing objects from the other store, or on {cluster} run `kubectl annotate pvc CLAIM volumereplicationgroups.ramendr.openshift.io/vr-archived- -n NAMESPACE`, so that each claim is uploaded again; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues and loses the data of the claims that are named',
  },
  ClaimsMissing: {
    means: 'the target is Ready, but has not restored a claim that was protected',
    todo: 'repair the S3 store and repeat the restore on {cluster}, as "Missing claims" in the Drover manual describes; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` starts the application with these claims empty, and their data is lost',
  },
  SnapshotMissing: {
    means: 'the target cannot restore a VolSync claim, because no sync of that claim has completed',
    todo: 'bring the other cluster back, so that it can complete a sync; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` starts the application on {cluster} with these claims empty or incomplete',
  },
  SyncStopped: {
    means:
      "a relocation stopped VolSync's schedule and was then dropped, so a failover would lose all later writes",
    todo: 'on {cluster}, run `kubectl annotate pvc CLAIM volsync.backube/use-copy-trigger- -n NAMESPACE` and `kubectl delete replicationsource CLAIM -n NAMESPACE` for each claim, or relocate the application',
  },
  PeerCopyFailed: {
    means:
      "the Recipe, or the labels and annotations of a discovered application's namespaces, cannot be copied to the peer",
    todo: 'correct the cause that the error names; the copy is retried every minute',
  },
  StoreUnknown: {
    means: 'an S3 store does not respond, and the next step depends on its content',
    todo: 'make the S3 store reachable',
  },
  Forbidden: {
    means: 'the service account lacks a permission on the hub',
    todo: 'grant the missing permission to the service account in --placement-service-account; nothing is lost in the meantime',
  },
  Rejected: {
    means: 'the hub rejects a request as invalid, or an object that the request needs is missing',
    todo: 'correct the cause that the error names, and the operation resumes automatically',
  },
  ActivityFailing: {
    means:
      'a request of the worker keeps failing, for example because an admission webhook of the hub is down',
    todo: 'correct the cause that the error names; the request is retried every 10 s',
  },
  Superseded: {
    means:
      'another controller is writing with a higher fence number: another hub or Drover installation manages the same clusters',
    todo: 'stop the other controller, then run `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
  },
  TwoPrimaries: {
    means: 'both clusters are primary',
    todo: 'decide which copy to keep: see "Two primaries" in the Drover manual',
  },
};

const INSPECT_VRG = 'On {cluster}, run `kubectl describe vrg {name} -n {vrgNamespace}`';
const INSPECT_WORK = 'On the hub, run `kubectl describe manifestwork {work} -n {cluster}`';

/** The command for advice that names none. */
const STUCK_COMMANDS: Partial<Record<StuckReason, string>> = {
  NotFenced: `Run \`kubectl patch drcluster {cluster} --type merge -p '{"spec":{"clusterFence":"Fenced"}}'\``,
  WorkNotApplied: INSPECT_WORK,
  WorkConflict: INSPECT_WORK,
  MaintenanceModePending: 'On {cluster}, run `kubectl describe maintenancemodes`',
  TargetNotSecondary: INSPECT_VRG,
  FinalSyncPending: INSPECT_VRG,
  VolumesInUse: INSPECT_VRG,
  DataNotProtected: INSPECT_VRG,
  RestorePending: INSPECT_VRG,
};

type AdviceNames = Record<'cluster' | 'name' | 'namespace' | 'vrgNamespace' | 'work' | 'step', string> & {
  plan: number;
};

const fillNames = (text: string, names: AdviceNames): string =>
  text.replace(/\{(cluster|name|namespace|vrgNamespace|work|step|plan)\}/g, (_, key: keyof AdviceNames) =>
    String(names[key]),
  );

/** The advice for a Stuck reason, with the object's names filled in. */
export const stuckAdviceFor = (reason: StuckReason, names: AdviceNames): string =>
  fillNames(STUCK_REASONS[reason].todo, names);

export function stuckCommandFor(reason: StuckReason, names: AdviceNames): string | undefined {
  const command = STUCK_COMMANDS[reason];
  return command === undefined || names.cluster === '' ? undefined : fillNames(command, names);
}

/** A Go duration with milliseconds, such as `1m2.5s`. */
export function goDuration(ms: number): string {
  const hours = Math.floor(ms / 3_600_000);
  const minutes = Math.floor((ms % 3_600_000) / 60_000);
  const seconds = (ms % 60_000) / 1000;
  return `${hours > 0 ? `${hours}h` : ''}${hours > 0 || minutes > 0 ? `${minutes}m` : ''}${seconds}s`;
}

/** Advice on how to end a pause (P13.4). */
export const pauseAdviceFor = ({
  name,
  namespace,
  plan,
}: {
  name: string;
  namespace: string;
  plan: number;
}): string =>
  `Edit the spec to match where the application runs, or request a Failover; to start one that is already in the spec, run \`drover placement resolve ${name} ${plan}/pause/retry -n ${namespace}\``;
