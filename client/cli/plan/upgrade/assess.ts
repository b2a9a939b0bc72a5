/** Pure logic that decides whether an upgrade is safe now, given the components, CRDs and runs. */
import { groupBy } from '../../../../api/core/group-by.js';
import type { CrdDifference } from '../../../../api/core/schemas/crd-diff.js';
import { compareVersions } from '../../../../api/core/version.js';
import { parseVersion } from '../../../../local/binaries/program-version.js';
import type { LiveRun } from './live-runs.js';
import type { FoundComponent } from './components.js';
import type { AffectedObjects } from './new-rules.js';
import { shippedArgument } from '../../core/shipped-argument.js';

/** The observed state of the installation. */
export interface UpgradeState {
  /** The target release and, if known, the build ID of its workers. */
  target: { version: string; build?: string };
  /** Builds whose workers keep running alongside the target's. */
  kept: readonly string[];
  programs: readonly FoundComponent[];
  definitions: readonly CrdDifference[];
  runs: readonly LiveRun[];
  /** The stored objects to which this release applies a new rule. */
  affected: readonly AffectedObjects[];
}

/** A reason why the upgrade is not safe. */
export interface UpgradeBlocker {
  reason: 'pinned' | 'newer';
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
  const obstacles = findPinnedRuns(upgradeState);
  if (direction === 'downgrade')
    obstacles.push({
      reason: 'newer',
      what: `${from} is running, and ${target.version} cannot continue its work`,
      advice: `use the CLI of ${from} or later; to go back, restore a backup (see "Upgrading" in the Drover manual)`,
      runs: [],
    });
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

function buildNotes(upgradeState: UpgradeState, direction: UpgradeAssessment['direction']): string[] {
  const { target, programs, definitions, runs } = upgradeState;
  const notes: string[] = [];
  const older = definitions.filter(({ state }) => state === 'older' || state === 'other');
  const missing = definitions.filter(({ state }) => state === 'missing');
  const kindsOf = (gaps: readonly CrdDifference[]): string => gaps.map(({ kind }) => kind).join(', ');
  if (missing.length > 0) notes.push(`the cluster has no CRD for ${kindsOf(missing)}`);
  if (direction !== 'downgrade' && older.length + missing.length > 0)
    notes.push(
      `update the CRDs before the components: kubectl apply --server-side --force-conflicts -f ${shippedArgument('deploy/crds')} (with Helm, leave this to helm upgrade)`,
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
function compareReleases(a: string, b: string): number {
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
