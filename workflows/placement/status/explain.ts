/**
 * Explains a wait to a user who has just been paged (P10.7). Pure.
 *
 * These texts are added after the workflow has decided whether status has changed, so their wording does not affect
 * replay.
 */
import { vrgWorkName } from '../../../api/placement/names.js';
import { cleanupClusterOf, describeSituation } from '../../../api/placement/situation.js';
import type { PlacementSituation } from '../../../api/placement/situation.js';
import { outlineOf, REQUEST_GATES } from '../../../api/placement/steps.js';
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { fillClusterNames, stepNameOf } from '../moves/plan.js';
import type { PlacementSequenceName, StuckReason } from '../terms.js';
import { stuckAdviceFor, stuckCommandFor } from './waits.js';

const SUBJECTS: Record<PlacementSequenceName, string> = {
  deploy: 'The deployment',
  failover: 'The failover',
  failoverHome: 'The failover',
  promote: 'The failover',
  relocate: 'The relocation',
  relocateHome: 'The relocation',
  test: 'The test failover',
  revert: 'The end of the test',
};

/** What a step waits for, by the cause of its wait. `{cluster}` is the cluster that causes it. */
const AWAITED: Partial<Record<StuckReason, string>> = {
  ClusterUnreachable: '{cluster} responds',
  WorkNotApplied: '{cluster} has applied its VolumeReplicationGroup',
  TargetNotSecondary: '{cluster} can take over',
  NotFenced: '{cluster} is fenced',
  MaintenanceModePending: 'the storage of {cluster} is ready for a failover',
  StorageIdentifiersUnknown: '{cluster} or an S3 store reports which storage the volumes use',
  FinalSyncPending: '{cluster} has sent its last writes',
  VolumesInUse: '{cluster} has released its volumes',
  DataNotProtected: 'the data of {cluster} is replicated',
  NoClaimsProtected: 'its claims are protected',
  CopyIncomplete: '{cluster} has completed a sync',
  CopyOld: '{cluster} has completed a sync',
  SourceStillPrimary: 'you accept the loss or fail back to {cluster}',
  SourceRecovered: 'you confirm or withdraw the move from {cluster}',
  RestorePending: '{cluster} has restored the volumes',
  ClaimsNotStored: 'the S3 store has every protected claim',
  ClaimsMissing: '{cluster} has every protected claim',
  SnapshotMissing: '{cluster} has a snapshot of every claim',
  TwoPrimaries: 'only one cluster is primary',
  WorkConflict: "Drover's objects on the hub are no longer blocked or changed",
};

/** Waits that do not end unless the user acts, so their advice is shown before they count as stuck. */
const NEEDS_USER: ReadonlySet<StuckReason> = new Set([
  'NotFenced',
  'CopyOld',
  'CopyIncomplete',
  'SourceRecovered',
]);

export function situationOf({
  state: { running, home },
  answers,
  obs,
}: PlacementContext): PlacementSituation {
  const step = running && stepNameOf(running);
  return describeSituation({
    ...(running !== undefined && step !== undefined && { running: { plan: running.record, step } }),
    primary: home,
    isMetro: obs?.hub.policy?.isMetro,
    unresponsive: Object.keys(answers).filter((cluster) => answers[cluster]?.kind === 'Unknown'),
  });
}

/** The message of Progressing or, with `isStuck`, of Stuck and its Event. */
export function explainWait(placement: PlacementContext, wait: PlacementWait, isStuck: boolean): string {
  const { state } = placement;
  const { where, risk = state.trouble && 'A failover may be impossible or lose data until then' } =
    situationOf(placement);
  const since = new Date(wait.since).toISOString().replace(/\.\d+Z$/, 'Z');
  const fix = findFix(placement, wait, isStuck);
  return [
    `${subjectOf(placement, wait)} is waiting until ${awaitedOf(placement, wait)} (step ${wait.step}, since ${since}); last seen: ${wait.seen}`,
    // While adoption is paused, the workflow does not know where the application runs.
    ...(state.paused !== undefined || state.fence === 0
      ? []
      : [where, ...(risk === undefined ? [] : [risk])]),
    ...(fix === undefined ? [] : [`To fix: ${fix}`]),
  ].join('. ');
}

function subjectOf({ state: { running } }: PlacementContext, { step }: PlacementWait): string {
  if (step === REQUEST_GATES.failover) return SUBJECTS.failover;
  if (step === REQUEST_GATES.relocate) return SUBJECTS.relocate;
  if (step.startsWith('X')) return 'The deletion';
  return running === undefined ? 'Drover' : SUBJECTS[running.sequence];
}

const isUserCleaningUp = ({ state }: PlacementContext, { reason }: PlacementWait): boolean =>
  state.shown.progression === 'WaitOnUserToCleanUp' &&
  (reason === 'VolumesInUse' || reason === 'FinalSyncPending' || reason === 'DataNotProtected');

function awaitedOf(placement: PlacementContext, wait: PlacementWait): string {
  const { running } = placement.state;
  const { step, reason, cluster, awaited } = wait;
  // The other waits are not the check of a step, and describe themselves.
  if (running === undefined || step !== stepNameOf(running)) return awaited;
  if (outlineOf(step).holdsTest) return 'you end it or keep its copy';
  if (isUserCleaningUp(placement, wait))
    return `you remove the application from ${cleanupClusterOf(running.record)}`;
  if (reason === 'FinalSyncPending' && !outlineOf(step).runsFinalSync)
    return fillClusterNames('{home} is ready for the final sync', running);
  if (cluster === undefined) return awaited;
  return AWAITED[reason]?.replace('{cluster}', cluster) ?? awaited;
}

export function findFix(
  placement: PlacementContext,
  wait: PlacementWait,
  isStuck: boolean,
): string | undefined {
  const { state, name } = placement;
  const { reason, cluster = '', step, plan } = wait;
  const drover = (command: string): string => `\`drover placement ${command} -n ${name.namespace}\``;
  if (outlineOf(step).holdsTest)
    return `${drover(`revert-test ${name.name}`)} ends the test, and ${drover(`promote ${name.name}`)} keeps its copy`;
  if (state.running !== undefined && isUserCleaningUp(placement, wait))
    return `delete its workloads and PersistentVolumeClaims on ${cleanupClusterOf(state.running.record)}; the VolumeReplicationGroup keeps the volumes`;
  if (!isStuck && !NEEDS_USER.has(reason)) return undefined;
  if (wait.advice !== undefined) return wait.advice;
  if (reason === 'NotFenced' && placement.obs?.hub.clusters[cluster]?.drCluster?.pendingFence !== undefined)
    return `the fence is already requested, and \`kubectl describe drcluster ${cluster}\` shows its progress; if you have cut ${cluster} off from the storage yourself, run \`kubectl patch drcluster ${cluster} --type merge -p '{"spec":{"clusterFence":"ManuallyFenced"}}'\``;
  if (reason === 'ClusterUnreachable' && cluster !== '')
    return `restore ${cluster}, and the operation resumes${describeWayOut(placement, wait, drover)}`;
  if (
    reason === 'Rejected' &&
    state.running !== undefined &&
    outlineOf(step).cleansOldPrimary !== undefined
  ) {
    const old = cleanupClusterOf(state.running.record);
    return `correct what the hub names; if ${old} is detached for good, run ${drover(`abandon ${name.name} ${old}`)}`;
  }
  const vrgNamespace = state.vrgNamespace ?? name.namespace;
  const names = { ...name, cluster, step, plan, vrgNamespace, work: vrgWorkName(name.name, vrgNamespace) };
  const command = stuckCommandFor(reason, names);
  return `${stuckAdviceFor(reason, names)}${command === undefined ? '' : `. ${command}`}`;
}

/** The one alternative to waiting for a lost cluster, if this step has any. */
function describeWayOut(
  { state: { running, home, clusters }, name: { name } }: PlacementContext,
  { cluster = '', step }: PlacementWait,
  drover: (command: string) => string,
): string {
  const isOldPrimary = outlineOf(step).cleansOldPrimary !== undefined && cluster !== running?.record.target;
  if (step.startsWith('X') || isOldPrimary)
    return `; if it is permanently lost, run ${drover(`abandon ${name} ${cluster}`)}`;
  const other = clusters?.find((each) => each !== cluster);
  const source = running?.record.home ?? home;
  if (other === undefined || running?.sequence === 'deploy' || step === REQUEST_GATES.failover) return '';
  if (cluster === source && running?.record.action !== 'Failover')
    return `; if it is lost, ${drover(`failover ${name} ${other}`)} continues from the last sync`;
  if (cluster !== running?.record.target || running.record.dryRun) return '';
  const isPastReturn =
    running.record.volSync === true &&
    running.sequence === 'relocate' &&
    outlineOf(step).source !== 'running';
  return isPastReturn
    ? '; if it is permanently lost, see "VolSync" in the Drover manual'
    : `; if it is lost, ${drover(`failover ${name} ${other}`)} returns to ${other}`;
}
