/** The one rule for which file of an apply holds its newest state (T8.4, T8.6). Pure. */
import { validateStateUpdate, type StateFacts } from '../../../api/terraform/state/state.js';
import type { StateFile } from './state-file.js';

/**
 * Among states with one serial, the later role wins: the engine writes its fallback file last, and may not have raised
 * the serial, and the mirror's copy is never newer than its source.
 */
const ROLES = ['copy', 'main', 'fallback'] as const;

export interface StateCandidate {
  role: (typeof ROLES)[number];
  path: string;
  file: StateFile;
}

export interface KnownState {
  digest: string;
  facts: StateFacts;
  /** It may come from this apply's fallback file, so another file with its serial is older. */
  mayBeFallback?: boolean;
}

export type ChosenState =
  | (StateCandidate & { kind: 'chosen'; file: Extract<StateFile, { kind: 'whole' }> })
  /** `problem` is that of the first candidate, unless its file is missing. */
  | { kind: 'none'; problem: string | undefined };

/** Returns the newest complete state that may follow `before`, or equals it. */
export function chooseState(
  before: KnownState | undefined,
  candidates: readonly StateCandidate[],
): ChosenState {
  const [newest] = candidates
    .flatMap(({ file, ...candidate }) =>
      file.kind === 'whole' && findProblem(before, { ...candidate, file }) === undefined
        ? { ...candidate, file }
        : [],
    )
    .sort(
      (a, b) => b.file.facts.serial - a.file.facts.serial || ROLES.indexOf(b.role) - ROLES.indexOf(a.role),
    );
  if (newest !== undefined) return { kind: 'chosen', ...newest };
  return { kind: 'none', problem: candidates[0] && findProblem(before, candidates[0]) };
}

function findProblem(before: KnownState | undefined, { role, file }: StateCandidate): string | undefined {
  if (file.kind !== 'whole') return file.kind === 'torn' ? file.problem : undefined;
  const isTied = file.facts.serial === before?.facts.serial && file.digest !== before.digest;
  if (isTied && before.mayBeFallback === true && role !== 'fallback')
    return 'the server already has another state with its serial';
  return validateStateUpdate(file.facts, before?.facts)?.message;
}
