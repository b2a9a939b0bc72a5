/** Pure logic that decides whether an upgrade or downgrade is safe now, given the components, CRDs and runs. */
import { groupBy } from '../../../../api/core/group-by.js';
import type { CrdDifference } from '../../../../api/core/schemas/crd-diff.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { compareVersions, parseVersion } from '../../../../local/binaries/program-version.js';
import type { Version } from '../../../../local/binaries/program-version.js';
import type { LiveRun } from './live-runs.js';
import type { FoundComponent } from './components.js';
import { breakingChangesAfter } from './steps.js';
import { shippedArgument } from '../../core/shipped-argument.js';
import { EVIDENCE_CHANGE } from './evidence.js';
import { JOURNAL_CHANGE } from './journal.js';
import { OPERATIONS_CHANGE } from './operations.js';
import { PLACEMENTS_CHANGE, TURNS_CHANGE, WAITS_CHANGE } from './placements.js';
import { VARIABLES_CHANGE, WORKSPACES_CHANGE } from './workspaces.js';

/** The observed state of the installation. */
export interface UpgradeState {
  /** The target release and, if known, the build ID of its workers. */
  target: { version: string; build?: string };
  /** Builds whose workers keep running alongside the target's. */
  kept: readonly string[];
  programs: readonly FoundComponent[];
  definitions: readonly CrdDifference[];
  runs: readonly LiveRun[];
  /** Descriptions of the objects that use drills, previews, proposals or steering requests. */
  operations?: readonly string[];
  /** Descriptions of the placements that an older build cannot manage. Read only for a downgrade. */
  placements?: readonly string[];
  placementWorkflows?: readonly string[];
  /** Descriptions of the objects that release 0.2.0 would misread. */
  evidence?: readonly string[];
  /** From `listWorkspaceFeaturesInUse`. */
  workspaces?: readonly string[];
  keptVariables?: readonly string[];
  /** From `listJournalsInUse`. */
  journals?: readonly string[];
}

/** A reason why the upgrade is not safe. */
export interface UpgradeBlocker {
  /** The ID of a breaking change in `steps.ts`, or `pinned`, or `skipped`. */
  reason: string;
  what: string;
  advice: string;
  /** The affected runs, as NAMESPACE/NAME. */
  runs: string[];
}

export interface UpgradeAssessment {
  /** The newest version that is running. Absent if it cannot be determined. */
  from?: string;
  direction: 'upgrade' | 'downgrade' | 'same';
  isSafe: boolean;
  obstacles: UpgradeBlocker[];
  /** Information that does not block the upgrade. */
  notes: string[];
}

/** Maximum number of runs listed in a message. */
const MAX_NAMED = 3;

export function assessUpgrade(upgradeState: UpgradeState): UpgradeAssessment {
  const { target, programs } = upgradeState;
  const versions = programs.flatMap(({ version }) => version ?? []);
  const from = newest(versions);
  const direction = directionOf(from, target.version);
  const obstacles = [
    ...findPinnedRuns(upgradeState),
    ...(direction === 'downgrade' && from !== undefined
      ? [...findDowngradeBlockers(upgradeState, from), ...findFeaturesInUse(upgradeState)]
      : []),
    ...findSkippedVersions(versions, target.version),
  ];
  return {
    ...(from !== undefined && { from }),
    direction,
    isSafe: obstacles.length === 0,
    obstacles,
    notes: buildNotes(upgradeState, direction),
  };
}

/** Finds runs that are pinned to a build that will have no workers after the change. */
function findPinnedRuns({ target, kept, runs }: UpgradeState): UpgradeBlocker[] {
  const stranded = runs.filter(
    ({ build }) =>
      build?.isPinned === true && !kept.includes(build.buildId) && !isTargetBuild(build.buildId, target),
  );
  const builds = groupBy(stranded, ({ build }) => build?.buildId ?? '');
  return [...builds].map(([build, affected]) => ({
    reason: 'pinned',
    what: `${formatCount(affected, 'run is', 'runs are')} pinned to build "${build}", which will have no workers afterward (${namesOf(affected)})`,
    advice: `keep that build's workers until its runs finish, and pass --keep ${build}; or let the runs finish first, or move them (see "Upgrading" in the Drover manual)`,
    runs: affected.map(nameOf),
  }));
}

const isTargetBuild = (buildId: string, { version, build }: UpgradeState['target']): boolean =>
  build === undefined ? buildId.startsWith(`${version}-`) : buildId === build;

/** Finds the breaking changes that block a downgrade because of active runs. */
function findDowngradeBlockers({ target, runs }: UpgradeState, from: string): UpgradeBlocker[] {
  return breakingChangesAfter(target.version).flatMap(({ id, since, concerns, harm }) => {
    // This CLI may know changes that the installation does not have yet.
    if (compareReleases(since, from) > 0) return [];
    const affected = runs.filter((run) => run.workflowId !== undefined && concerns(run));
    if (affected.length === 0) return [];
    return [
      {
        reason: id,
        what: `cannot downgrade past change "${id}" of ${since} while ${formatCount(affected, 'run is', 'runs are')} active (${namesOf(affected)}): ${harm}`,
        advice: 'let them finish or cancel them, and do not start new runs in the meantime',
        runs: affected.map(nameOf),
      },
    ];
  });
}

function findFeaturesInUse({
  target,
  operations = [],
  placements = [],
  placementWorkflows = [],
  evidence = [],
  workspaces = [],
  keptVariables = [],
  journals = [],
}: UpgradeState): UpgradeBlocker[] {
  const features = [
    {
      ...OPERATIONS_CHANGE,
      uses: operations,
      harm: 'an older bridge ignores fences, pauses and approvals, and runs the plan against the real targets',
      advice: 'let these executions finish or cancel them, and remove spec.drill from these plans',
    },
    {
      ...PLACEMENTS_CHANGE,
      uses: placements,
      harm: 'an older worker cannot continue their workflows, so these applications could not fail over',
      advice: "delete these DRPlacementControls, or hand the hub back to Ramen's hub operator",
    },
    {
      ...(compareReleases(target.version, WAITS_CHANGE.since) < 0 ? WAITS_CHANGE : TURNS_CHANGE),
      uses: placementWorkflows.map((owner) => `${owner} has a workflow`),
      harm: 'an older worker cannot replay their workflows, so nothing could fail over or be fenced',
      advice:
        'let moves and fences finish, and terminate the drPlacement and drCluster workflows right after the downgrade',
    },
    {
      ...EVIDENCE_CHANGE,
      uses: evidence,
      harm: 'an older bridge does not know select: All, undoes steps that may never have run, drops such a hook, and misses the effects of a continued run',
      advice: 'remove select: All, and revert or delete these executions',
    },
    {
      ...WORKSPACES_CHANGE,
      uses: workspaces,
      harm: 'an older release ignores these settings, and may destroy resources',
      advice: 'remove these settings, and put a generated configuration into files',
    },
    {
      ...VARIABLES_CHANGE,
      uses: keptVariables,
      harm: 'an older release ignores them, so the next run may destroy what a recovery has built',
      advice: 'put their values into spec.variables',
    },
    {
      ...JOURNAL_CHANGE,
      uses: journals,
      harm: 'an older release has no journal or standby, so nothing is copied, and both sites start runs and fire triggers',
      advice:
        "uninstall the standby, remove the journal's settings from the active site, and delete its ConfigMap drover-journal",
    },
  ];
  return features
    .filter(({ uses, since }) => uses.length > 0 && compareReleases(target.version, since) < 0)
    .map(({ id, since, uses, harm, advice }) => {
      const what = `cannot downgrade past change "${id}" of ${since} while ${formatTruncatedList(uses, MAX_NAMED)}: ${harm}`;
      return { reason: id, what, advice, runs: [] };
    });
}

/** Releases that are more than one minor version apart are never tested together. */
function findSkippedVersions(versions: readonly string[], to: string): UpgradeBlocker[] {
  const far = versions.filter((version) => exceedsVersionSkew(parseVersion(version), parseVersion(to)));
  const [oldest] = far.sort((a, b) => compareReleases(a, b));
  if (oldest === undefined) return [];
  return [
    {
      reason: 'skipped',
      what: `${oldest} is running, and ${to} is more than one minor version away`,
      advice: 'move one minor version at a time',
      runs: [],
    },
  ];
}

const exceedsVersionSkew = (a: Version | undefined, b: Version | undefined): boolean =>
  a !== undefined && b !== undefined && a[0] === b[0] && Math.abs(a[1] - b[1]) > 1;

function buildNotes(upgradeState: UpgradeState, direction: UpgradeAssessment['direction']): string[] {
  const { target, programs, definitions, runs } = upgradeState;
  const notes: string[] = [];
  const older = definitions.filter(({ state }) => state === 'older' || state === 'other');
  const newer = definitions.filter(({ state }) => state === 'newer' || state === 'other');
  const missing = definitions.filter(({ state }) => state === 'missing');
  const kindsOf = (gaps: readonly CrdDifference[]): string => gaps.map(({ kind }) => kind).join(', ');
  if (missing.length > 0) notes.push(`the cluster has no CRD for ${kindsOf(missing)}`);
  if (direction !== 'downgrade' && older.length + missing.length > 0)
    notes.push(
      `update the CRDs before the components: kubectl apply --server-side --force-conflicts -f ${shippedArgument('deploy/crds')} (with Helm, leave this to helm upgrade)`,
    );
  if (direction === 'downgrade' || newer.length > 0)
    notes.push(
      'keep the current CRDs (Helm: --set crds.install=false): older CRDs would drop fields of stored objects',
    );
  const failing = runs.filter(({ failing: why }) => why !== undefined);
  if (failing.length > 0)
    notes.push(
      `${formatCount(failing, 'run is', 'runs are')} already stalled because the worker code is incompatible (${namesOf(failing)}): see "Upgrading" in the Drover manual`,
    );
  for (const program of ['bridge', 'worker'] as const) {
    if (!programs.some((one) => one.program === program && one.where === 'Temporal'))
      notes.push(`no ${program} has polled Temporal in the last five minutes`);
  }
  const versions = new Set(programs.flatMap(({ version }) => version ?? []));
  if (versions.size > 1 && direction !== 'same')
    notes.push(`multiple versions are running: ${[...versions].sort(compareReleases).join(', ')}`);
  if (direction === 'same') notes.push(`${target.version} is already running`);
  return notes;
}

function directionOf(from: string | undefined, to: string): UpgradeAssessment['direction'] {
  const difference = from === undefined ? 1 : compareReleases(to, from);
  if (difference === 0) return 'same';
  return difference > 0 ? 'upgrade' : 'downgrade';
}

const newest = (versions: readonly string[]): string | undefined =>
  [...versions].sort(compareReleases).at(-1);

/** Returns a negative number if `a` is older than `b`, zero if they are equal, and a positive number if it is newer. */
export function compareReleases(a: string, b: string): number {
  const [one, other] = [parseVersion(a), parseVersion(b)];
  return one === undefined || other === undefined ? 0 : compareVersions(one, other);
}

const nameOf = ({ namespace, name }: LiveRun): string => `${namespace}/${name}`;

function namesOf(runs: readonly LiveRun[]): string {
  const shown = runs.slice(0, MAX_NAMED).map(nameOf).join(', ');
  return runs.length > MAX_NAMED ? `${shown}, …` : shown;
}

const formatCount = ({ length }: readonly LiveRun[], one: string, several: string): string =>
  `${length} ${length === 1 ? one : several}`;
