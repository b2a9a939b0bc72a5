/**
 * The messages in carried state that releases have reworded. `upgrade-messages.ts` applies them.
 *
 * Only the workflow runs of releases up to 0.2.0 need them. If rewording a message breaks their replay,
 * append a new entry to `REWORDINGS`, with rules for the message and for every message that
 * embeds it. Never edit an entry that has been released, and never reuse an old text as a new one.
 */

/** The kinds of text in carried state. */
export type CarriedTextKind =
  /** The message of the Stuck condition. */
  | 'stuck'
  /** The message of the Progressing condition. */
  | 'progressing'
  /** The message of the Available or PeerReady condition. */
  | 'condition'
  /** A step's name and title. */
  | 'summary'
  /** Why adoption is paused. */
  | 'pause'
  /** Why a spec was rejected. */
  | 'rejection'
  /** The condition that a wait is for. */
  | 'awaited'
  /** The last observed state in a wait. */
  | 'seen'
  /** How to fix a stuck wait. */
  | 'advice'
  /** An Event that a DRCluster has already emitted, as `reason: message`. */
  | 'clusterEvent';

/**
 * An old template, which must match a whole text, and its replacement. Both have the same placeholders in the same order.
 * A rule without a replacement only upgrades the texts that it embeds.
 *
 * - `{kind}`, for a {@link CarriedTextKind}, matches any text and upgrades it by the rules of that kind.
 * - `{text}` matches any text and leaves it unchanged. Use it for text from activities.
 * - Any other placeholder matches a name without spaces and leaves it unchanged.
 */
export type RewordingRule = readonly [before: string, after?: string];

/** The rules of one release. For each kind, the first rule that changes a text applies. */
export type Rewording = Record<CarriedTextKind, readonly RewordingRule[]>;

const SINCE_0_1_0: Rewording = {
  stuck: [
    [
      'pause: waits until {awaited}; last seen: {pause} (as of {time}). To go on: {advice}',
      'pause: waiting until {awaited}; last seen: {pause} (as of {time}). To fix: {advice}',
    ],
    [
      '{step}: waits until {awaited}; last seen: {seen} (as of {time}). To go on: {advice}',
      '{step}: waiting until {awaited}; last seen: {seen} (as of {time}). To fix: {advice}',
    ],
  ],
  progressing: [
    ['{progressing}; the newest spec is refused: {rejection}'],
    [
      '{progressing}; {action} to {cluster} waits: {seen}',
      '{progressing}; {action} to {cluster} is waiting: {seen}',
    ],
    [
      'pause: waits until {awaited}; last seen: {pause}',
      'pause: waiting until {awaited}; last seen: {pause}',
    ],
    [
      '{step}: waits until {awaited}; last seen: {seen}',
      '{step}: waiting until {awaited}; last seen: {seen}',
    ],
    [
      '{pause}. Make the spec say where the application is, or ask for a Failover; one that the spec names already begins by `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
      '{pause}. Edit the spec to match where the application runs, or request a Failover; to start one that is already in the spec, run `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
    ],
    ['the newest spec comes next', 'about to process the latest spec'],
    ['{summary}'],
  ],
  condition: [['{summary}'], ['{pause}'], ['{rejection}']],
  summary: [
    ['F3 make sure of {home}', 'F3 check prerequisites for leaving {home}'],
    ['F9 let go of {old}', 'F9 release {old}'],
    ['R3 take the decision from {home}', 'R3 remove the decision for {home}'],
    ['V2 leave the decision to {home}', 'V2 keep only the decision for {home}'],
  ],
  pause: [
    ['neither cluster answers', 'neither cluster responds'],
    ['no store answers: {text}', 'no S3 store responds: {text}'],
    [
      'the stores know nothing of it though it was deployed',
      'the application was deployed, but the S3 stores have no record of it',
    ],
    ['{cluster} does not answer', '{cluster} does not respond'],
    [
      'the spec asks for another action than was last done',
      'the action in the spec differs from the last action performed',
    ],
    ['the stores know a primary on {cluster}', 'the S3 stores record a primary on {cluster}'],
    [
      'the cluster that answers is not the primary that the spec asks for',
      'the only reachable cluster is not the primary that the spec requests',
    ],
    ['the stores know a newer primary on {cluster}', 'the S3 stores record a newer primary on {cluster}'],
    ['both clusters say secondary', 'both clusters are secondary'],
    ['both clusters say primary', 'both clusters are primary'],
    [
      'the primary is on {text}, which the spec does not ask for',
      'the primary is on {text}, which does not match the spec',
    ],
    [
      'another controller writes under a higher number',
      'another controller is writing with a higher fence number',
    ],
    [
      'the hub was restored, and the spec asks for what was not done last',
      'the hub was restored, and the spec differs from the last action performed',
    ],
  ],
  rejection: [
    [
      'spec.action is Relocate, and nothing is deployed yet; remove it to deploy',
      'spec.action is Relocate, but nothing is deployed yet; remove spec.action to deploy',
    ],
    [
      'a test failover runs: either keep it, with dryRun: false, or end it, by the action and cluster of before',
      'a test failover is running: set dryRun: false to keep it, or restore the previous action and cluster to end it',
    ],
  ],
  awaited: [
    ['the hub takes it', 'the hub accepts the write'],
    ['the hub may be read', 'the hub can be read'],
    [
      '{home} answers, Secondary or primary, so that it can take over again',
      '{home} responds as Secondary or primary, so that it can take over again',
    ],
    ['{target} may take over', '{target} can take over'],
    ['somebody decides', 'an administrator intervenes'],
    ['it may be written again', 'the next repair is allowed'],
    [
      'ManifestWork {cluster}/{name} is gone, and can be made anew',
      'ManifestWork {cluster}/{name} is gone and can be recreated',
    ],
    [
      '{old} shows our secondary, and {target}, asked anew, is Ready now (I4)',
      '{old} has applied the secondary manifest and {target} is still Ready (I4)',
    ],
    [
      '{home} and {target}, both asked anew: prepared for the final sync, and Secondary proven (P9.2)',
      '{home} is still prepared for the final sync and {target} is still Secondary (P9.2)',
    ],
    ['the manifest of {old} says secondary (I2)', 'the manifest of {old} is secondary (I2)'],
    [
      '{target} is primary, and {old} is not, both asked anew',
      'fresh reads show that {target} is primary and {old} is not',
    ],
    ['it is written', 'the write is complete'],
    ['the spec asks for something else', 'the spec requests a different action'],
    [
      '{target} shows our primary, ClusterDataReady',
      '{target} has applied the primary manifest and is ClusterDataReady',
    ],
    ['{home} was asked for at most 5 s', '{home} has responded or 5 s have passed'],
    ['the view of {target} shows our primary', '{target} has applied the primary manifest'],
    [
      'the view of {old} shows our secondary at its generation; a silent one is waited for without end',
      '{old} has applied the secondary manifest (no time limit while it is unreachable)',
    ],
    ['{old} is Secondary proven', '{old} is confirmed Secondary'],
    [
      'the view of {home} shows prepareForFinalSync at its generation, and that it is complete',
      '{home} reports that prepareForFinalSync is complete',
    ],
    [
      'the view of {home} shows runFinalSync, and that it is complete',
      '{home} reports that runFinalSync is complete',
    ],
    ['{home} is Secondary proven, DataProtected', '{home} is confirmed Secondary and DataProtected'],
    ['the view of {target} shows our secondary', '{target} has applied the secondary manifest'],
    [
      'views, ManifestWorks of namespaces, claims, finalizer and annotations of the Placement are gone',
      "the views, namespace ManifestWorks, claims, and the Placement's finalizer and annotations are removed",
    ],
  ],
  seen: [
    ['{seen}: to leave a dead cluster use Failover', '{seen}: use Failover to leave an unreachable cluster'],
    ['no answer (it was not asked)', 'no answer (the cluster was not queried)'],
    [
      'PersistentVolumeClaims that are in use or that nobody deletes: {text}',
      'PersistentVolumeClaims that are in use or not deleted: {text}',
    ],
    ['neither view nor store has told', 'neither the view nor an S3 store has reported it'],
    ['the test runs', 'the test is running'],
    ['both say primary', 'both VolumeReplicationGroups are primary'],
    ['the last sync was at no time', 'the last sync was at an unknown time'],
    [
      'the decision that was just written is read back first',
      'the decision that was just written must be read back first',
    ],
    [
      'plan {plan} goes on first; only a Failover would not wait for it, and that loses what is not synced',
      'plan {plan} must finish first; only a Failover can interrupt it, which loses unsynced data',
    ],
    ['plan {plan} goes on first', 'plan {plan} must finish first'],
  ],
  advice: [
    [
      'bring {cluster} back, and it goes on by itself; if it is lost: while relocating, ask for a Failover; while deleting or cleaning up, `drover placement abandon {name} {cluster} -n {namespace}`',
      'restore {cluster}, and the operation resumes automatically; if the cluster is lost, request a Failover during a relocate, or run `drover placement abandon {name} {cluster} -n {namespace}` during deletion or cleanup',
    ],
    [
      'look at ManifestWork {work} in namespace {cluster} of the hub and at the work agent of {cluster}; `drover placement resolve {name} {plan}/{step}/retry -n {namespace}` drives it again',
      'check ManifestWork {work} in namespace {cluster} on the hub, and the work agent of {cluster}; `drover placement resolve {name} {plan}/{step}/retry -n {namespace}` retries the step',
    ],
    [
      'find out who writes the ManifestWork or PlacementDecision of {name}, or holds it by a finalizer, and let it be; it is written again once a minute',
      'find and stop whatever modifies the ManifestWork or PlacementDecision of {name} or blocks it with a finalizer; Drover rewrites it once a minute',
    ],
    [
      'look at the VolumeReplicationGroup on {cluster}: the conditions say what is missing',
      'check the conditions of the VolumeReplicationGroup on {cluster} to see what is missing',
    ],
    [
      'set `clusterFence: Fenced` (or, once it is off for sure, `ManuallyFenced`) in DRCluster {cluster}',
      'set `clusterFence: Fenced` (or `ManuallyFenced`, if you are sure that the cluster is down) in DRCluster {cluster}',
    ],
    [
      'look at the MaintenanceModes on {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` goes on without',
      'check the MaintenanceModes on {cluster}; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues without them',
    ],
    [
      'make one of the S3 stores reachable; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` goes on without MaintenanceMode',
      'make one of the S3 stores reachable; `drover placement resolve {name} {plan}/{step}/skip -n {namespace}` continues without MaintenanceMode',
    ],
    [
      'look at the VolumeReplicationGroup on {cluster}; at R4, `drover placement resolve {name} {plan}/R4/skip -n {namespace}` leaves the sync to the demotion',
      'check the VolumeReplicationGroup on {cluster}; at R4, `drover placement resolve {name} {plan}/R4/skip -n {namespace}` skips the final sync and relies on the demotion to sync',
    ],
    [
      'end what uses them on {cluster}; delete the PersistentVolumeClaims of StatefulSets and of discovered applications by hand',
      'stop the workloads that use the volumes on {cluster}; delete the PersistentVolumeClaims of StatefulSets and discovered applications manually',
    ],
    [
      'look at the VolumeReplicationGroup on {cluster}, conditions DataReady and ClusterDataReady, and at its S3 stores',
      'check the DataReady and ClusterDataReady conditions of the VolumeReplicationGroup on {cluster}, and its S3 stores',
    ],
    [
      'give the account of --placement-service-account what the message names; nothing is lost meanwhile',
      'grant the missing permission to the service account in --placement-service-account; nothing is lost in the meantime',
    ],
    [
      'end the other one; then `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
      'stop the other controller, then run `drover placement resolve {name} {plan}/pause/retry -n {namespace}`',
    ],
    [
      'look at the storage replication between the clusters; if the peer is lost for good see "By hand" in docs/placement.md',
      'check the storage replication between the clusters; if the peer is permanently lost, see "Manual recovery" in the Drover manual',
    ],
    [
      'decide by hand which copy counts: see "Two primaries" in docs/placement.md',
      'decide which copy to keep: see "Two primaries" in the Drover manual',
    ],
  ],
  clusterEvent: [
    [
      'FenceHeld: it stays fenced while {text} may still be writing there: two writers',
      'FenceHeld: the cluster stays fenced because {text} may still be writing there, which would cause a split brain',
    ],
  ],
};

/** Oldest first. */
export const REWORDINGS: readonly Rewording[] = [SINCE_0_1_0];
