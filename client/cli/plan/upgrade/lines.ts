import { groupBy } from '../../../../api/core/group-by.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { describeKey } from '../../../../kube/object.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import type { Style } from '../../core/render/style.js';
import type { UpgradeAssessment, UpgradeState } from './assess.js';
import type { LiveRun } from './live-runs.js';

/** Maximum number of CRD fields listed on one line. */
const MAX_PATHS = 3;

/** Renders the upgrade check as tables and notes, with the result on the last line. */
export function upgradeLines(
  upgradeState: UpgradeState,
  assessment: UpgradeAssessment,
  { style, now }: { style: Style; now: number },
): string[] {
  return [
    ...componentLines(upgradeState, now),
    '',
    ...crdLines(upgradeState),
    '',
    ...runLines(upgradeState, style),
    '',
    ...affectedLines(upgradeState, style),
    ...assessment.notes.map((note) => `${style.warn('!')} ${oneLine(note)}`),
    verdictLine(upgradeState, assessment, style),
  ];
}

function componentLines({ programs }: UpgradeState, now: number): string[] {
  const rows = programs.map(({ program, where, version, build, isPinning, processes, lastSeen }) => [
    program,
    where,
    version ?? '-',
    build === undefined ? '-' : `${build}${isPinning === true ? ' (pins runs)' : ''}`,
    String(processes),
    lastSeen === undefined ? '-' : `${age(lastSeen, now)} ago`,
  ]);
  return rows.length === 0
    ? ['no bridge or worker found']
    : renderTextTable(['COMPONENT', 'SOURCE', 'VERSION', 'BUILD', 'COUNT', 'LAST SEEN'], rows);
}

function crdLines({ definitions, target }: UpgradeState): string[] {
  const rows = definitions.map(({ kind, state, lacks, beyond }) => [
    kind,
    state === 'other' ? 'neither older nor newer' : state,
    [pathsOf('lacks', lacks), pathsOf('also has', beyond)].filter((text) => text !== '').join('; '),
  ]);
  return renderTextTable(['CRD', `COMPARED WITH ${target.version}`, ''], rows);
}

function pathsOf(label: string, paths: readonly string[]): string {
  if (paths.length === 0) return '';
  return `${label} ${formatTruncatedList(paths, MAX_PATHS)}`;
}

/** Groups active runs by worker build and phase. */
function runLines({ runs }: UpgradeState, style: Style): string[] {
  if (runs.length === 0) return ['no active runs'];
  const rows = [...groupBy(runs, describeBuild)].flatMap(([build, ofBuild]) =>
    [...groupBy(ofBuild, ({ phase }) => phase)].map(([phase, { length }]) => [
      oneLine(build),
      style.phase(phase),
      String(length),
    ]),
  );
  return renderTextTable(['RUNS OF BUILD', 'PHASE', 'COUNT'], rows);
}

function describeBuild({ workflowId, build }: LiveRun): string {
  if (workflowId === undefined) return 'not started';
  return `${build?.buildId ?? 'no build'}${build?.isPinned === true ? ' (pinned)' : ''}`;
}

const affectedLines = ({ affected }: UpgradeState, style: Style): string[] =>
  affected.flatMap(({ id, step, objects }) => [
    `${style.warn('!')} the new rule "${id}" affects these objects: ${step}`,
    ...objects.map((object) => `    ${describeKey(object)}`),
  ]);

function verdictLine({ runs, target }: UpgradeState, assessment: UpgradeAssessment, style: Style): string {
  if (assessment.isSafe) {
    const activeRuns =
      runs.length === 0 ? 'no active runs conflict' : `${runs.length} active runs can continue`;
    return `${style.good('safe now')}: ${activeRuns} with ${target.version}`;
  }
  const why = assessment.obstacles.map(({ what, advice }) => `${what}; ${advice}`);
  return `${style.bad('not now')}: ${why.map(oneLine).join('; ')}`;
}
