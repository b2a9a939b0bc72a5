/** Has the workers read the targets of a recovery for a catch-up (S9.21). */
import { formatTruncatedList } from '../../../api/core/text.js';
import type { Reading, Readings } from '../../../api/plan/read-back/types.js';
import { readBack, repeatChecks, type ReadBackDeps, type Subject } from '../read-back/request.js';
import { withOtherRuns } from '../read-back/subjects.js';
import { canRepeat, listChecks, listUnreadChanges, wasCaughtUp, type Step } from './steps.js';

const LIMIT_MS = 10_000;
const MAX_NAMED = 3;

/** Replicas that probe in the same interval share one workflow. */
export async function probeStep(
  deps: ReadBackDeps,
  { run, source }: Step,
  interval: number,
): Promise<Reading | undefined> {
  const request = {
    subjects: [{ execution: run }],
    occasion: `catch-up ${source.at} ${interval}`,
    limitMs: LIMIT_MS,
  };
  return (await repeatChecks(deps, request, [{ ...source, isProbe: true }])).listed[0];
}

export type Evidence =
  /** `clusters` run the new site. */
  | { kind: 'live'; clusters: ReadonlySet<string | undefined> }
  /** Another read cannot change a doubt that `isFinal`. */
  | { kind: 'doubt'; cause: string; isFinal: boolean };

/** @param subjects the outermost first */
export async function readNewSite(
  deps: ReadBackDeps,
  subjects: readonly Subject[],
  steps: readonly Step[],
): Promise<Evidence> {
  const needed = listChecks(steps);
  const unread = needed.filter((step) => !canRepeat(step)).map(({ path }) => path);
  if (unread.length > 0) {
    const cause = `Drover cannot repeat the check ${formatTruncatedList(unread, MAX_NAMED)}, because it repeats only a Wait or a GET of a URL, without credentials or outputs`;
    return { kind: 'doubt', cause, isFinal: true };
  }
  const hidden = listUnreadChanges(steps).map(({ path }) => path);
  if (hidden.length > 0) {
    const cause = `Drover cannot tell whether ${formatTruncatedList(hidden, MAX_NAMED)} still holds, because of readBack: false`;
    return { kind: 'doubt', cause, isFinal: true };
  }
  const request = { occasion: `catch-up ${Date.now()}`, limitMs: LIMIT_MS };
  const checks = needed.map(({ source }) => ({ ...source, isCheck: true as const }));
  const omitted = (name: string): string[] =>
    steps.flatMap((step) =>
      step.run.metadata.name === name && (step.isOwed || wasCaughtUp(step)) ? step.position : [],
    );
  // A later run that has written the same fields may have moved back, so its writes end nothing here.
  const written = (await withOtherRuns(deps, subjects)).map((subject) => ({
    ...subject,
    ends: [],
    omits: omitted(subject.execution.metadata.name),
  }));
  const [writes, checked] = await Promise.all([
    readBack(deps, { ...request, subjects: written, expects: 'live' }),
    checks.length === 0
      ? { listed: [], counts: {} }
      : repeatChecks(deps, { ...request, subjects, occasion: `${request.occasion} checks` }, checks),
  ]);
  // A host that owes a step may be the old site, so its answer counts only against a catch-up.
  const old = new Set(steps.flatMap((step) => (step.isOwed || wasCaughtUp(step) ? (step.host ?? []) : [])));
  const mayBeOld = ({ execution, at }: Reading): boolean =>
    needed.some(
      ({ source, host = '' }) => source.execution === execution && source.at === at && old.has(host),
    );
  const listed = checked.listed.map((one) => (mayBeOld(one) ? { ...one, shows: undefined } : one));
  return decideEvidence(writes, { ...checked, listed });
}

/** A standby may pass its checks before and after a move, so they count only beside a write that a move back would undo. */
export function decideEvidence(writes: Readings, checks: Readings): Evidence {
  // The run has itself stopped what such a check waited for, such as a maintenance page.
  const ended = checks.listed.filter(
    (check) =>
      check.result === 'Changed' &&
      writes.listed.some(({ shows, object }) => shows === 'stoppedWorkload' && object === check.object),
  );
  const listed = [...writes.listed, ...checks.listed.filter((check) => !ended.includes(check))];
  const count = (result: Reading['result']): number =>
    (writes.counts[result] ?? 0) + (checks.counts[result] ?? 0);
  const doubts = count('Undone') + count('Changed') + count('NotChecked') - ended.length;
  if (doubts > 0) {
    const named = listed
      .filter(({ result }) => result !== 'Holds' && result !== 'Ignored')
      .slice(0, MAX_NAMED)
      .map(({ object, name, detail }) => `${object ?? `action "${name}"`}: ${detail}`);
    const more = doubts > named.length ? [`${doubts - named.length} more findings`] : [];
    return { kind: 'doubt', cause: [...named, ...more].join('; '), isFinal: count('Undone') > 0 };
  }
  const proofs = listed.filter(
    ({ shows }) => shows === 'readyWorkload' || (shows === 'passedCheck' && (writes.counts.Holds ?? 0) > 0),
  );
  if (proofs.length > 0) return { kind: 'live', clusters: new Set(proofs.map(({ cluster }) => cluster)) };
  const cause = 'the run has started no workload, and has no check beside a write that can be read back';
  return { kind: 'doubt', cause, isFinal: true };
}
