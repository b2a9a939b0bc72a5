/** Builds a task's view of the other actions, which contains only the data that the task reads. */
import { getOwn } from '../../core/json.js';
import { hasTruncatedBody } from './body-excerpt.js';
import { shouldPackPhases, packPhases } from './packed-phases.js';
import type { ActionInput, OutputViews, Reads, StageInput } from './run.js';
import type { ActionStatus, StageStatus } from '../types.js';

type ReadingInput = Pick<ActionInput, 'uses' | 'reads' | 'undoReads'>;

/** The outputs and phases of other actions, as they are sent in a task. */
export interface Views {
  outputs: OutputViews;
  /** The phases that a condition reads, by name. */
  phases: Record<string, string>;
  /**
   * The phases of all actions in the workflow, if a condition iterates over them and there are too many to send by
   * name.
   */
  packedPhases?: string;
}

/**
 * Builds the view that an action has of the other actions in its workflow when it runs.
 *
 * @param actions the statuses of the workflow's actions, by position
 */
export function buildForwardViews(
  input: ReadingInput,
  actions: readonly ActionStatus[],
  self: number,
): Views {
  return buildViewsForReads(upgradeReads(input).reads, actions, self);
}

/** Builds the view for undoing an action. A custom rollback may also read the action's own outputs. */
export function buildUndoViews(
  input: ReadingInput & Pick<ActionInput, 'rollback'>,
  actions: readonly ActionStatus[],
  self: number,
): Views {
  const ownName = input.rollback === undefined ? undefined : actions[self]?.name;
  return buildViewsForReads(upgradeReads(input, ownName).undoReads, actions);
}

/** Builds the view that a stage's condition has of the plan's stages. */
export function buildStageViews(
  { when, whenReads }: Pick<StageInput, 'when' | 'whenReads'>,
  stages: readonly StageStatus[],
): Pick<Views, 'phases' | 'packedPhases'> {
  if (when === undefined) return { phases: {} };
  const isEvery = whenReads === undefined || whenReads.every !== undefined;
  if (isEvery && shouldPackPhases(stages.map(({ name }) => name)) && whenReads !== undefined) {
    return { phases: {}, packedPhases: packPhases(stages.map(({ phase }) => phase)) };
  }
  const seen = stages.filter(({ name }) => isEvery || whenReads?.phases?.includes(name) === true);
  return { phases: Object.fromEntries(seen.map(({ name, phase }) => [name, phase])) };
}

/** Whether an action reads any of the named actions when it runs. */
export function readsAnyAction(input: ReadingInput, names: ReadonlySet<string>): boolean {
  const { reads } = upgradeReads(input);
  if (reads?.every !== undefined) return names.size > 0;
  return [...Object.keys(reads?.outputs ?? {}), ...(reads?.phases ?? [])].some((name) => names.has(name));
}

/**
 * Runs started by earlier releases list the actions that they read (`uses`), but not the fields, so they read all of
 * them. The input is sealed, so it is converted on each use and not when the workflow starts.
 *
 * @param ownName the action's name, if its custom rollback may read its outputs
 */
function upgradeReads(input: ReadingInput, ownName?: string): Pick<ActionInput, 'reads' | 'undoReads'> {
  if (input.reads !== undefined || input.undoReads !== undefined) return input;
  const names = [ownName ?? [], input.uses ?? []].flat();
  if (names.length === 0) return input;
  const whole = { outputs: Object.fromEntries(names.map((name) => [name, ['']])), phases: names };
  return { reads: whole, undoReads: whole };
}

function buildViewsForReads(
  reads: Reads | undefined,
  actions: readonly ActionStatus[],
  self?: number,
): Views {
  const outputs: OutputViews = {};
  const phases: Record<string, string> = {};
  if (reads === undefined) return { outputs, phases };
  const others = actions.filter((_, index) => index !== self);
  const byName = new Map(others.map((action) => [action.name, action]));
  const { every } = reads;
  const packed = every !== undefined && shouldPackPhases(actions.map(({ name }) => name));
  if (every !== undefined && (!packed || every.length > 0)) {
    for (const action of others) {
      outputs[action.name] = buildActionView(action, [...every, ...(reads.outputs?.[action.name] ?? [])]);
    }
  }
  if (every !== undefined && !packed) for (const { name, phase } of others) phases[name] = phase;
  for (const [name, paths] of Object.entries(reads.outputs ?? {})) {
    const action = byName.get(name);
    if (action !== undefined && !Object.hasOwn(outputs, name)) outputs[name] = buildActionView(action, paths);
  }
  for (const name of packed ? [] : (reads.phases ?? [])) {
    const action = byName.get(name);
    if (action !== undefined) phases[name] = action.phase;
  }
  return {
    outputs,
    phases,
    ...(packed && { packedPhases: packPhases(actions.map(({ phase }) => phase)) }),
  };
}

/** The view of one action, limited to the given output paths. */
function buildActionView(
  { phase, outputs = {} }: ActionStatus,
  paths: readonly string[],
): OutputViews[string] {
  if (paths.includes('')) return { phase, ...outputs };
  const view: Record<string, unknown> = { phase };
  const missing: string[] = [];
  for (const path of paths) if (!copyPath(outputs, view, path.split('.'))) missing.push(path);
  // A reader of the body must learn that it is incomplete.
  if (hasTruncatedBody(outputs) && paths.includes('httpResponse.body')) {
    copyPath(outputs, view, ['httpResponse', 'truncated']);
  }
  // For a missing path, include the keys that do exist, so that the error message can list them.
  for (const path of missing) addSiblingKeys(outputs, view, path.split('.'));
  return view as OutputViews[string];
}

/**
 * Copies the value at a path. List items keep their indexes, and unread items become null.
 *
 * @returns false if the path does not exist
 */
function copyPath(
  from: unknown,
  into: Record<string, unknown>,
  [step = '', ...rest]: readonly string[],
): boolean {
  const value = getOwn(from, step);
  if (value === undefined) return false;
  if (rest.length === 0 || typeof value !== 'object' || value === null) {
    setMember(into, step, value);
    return rest.length === 0;
  }
  const known = getOwn(into, step);
  const inner = typeof known === 'object' && known !== null ? known : Array.isArray(value) ? [] : {};
  setMember(into, step, inner);
  return known === value || copyPath(value, inner as Record<string, unknown>, rest);
}

function addSiblingKeys(
  from: unknown,
  into: Record<string, unknown>,
  [step = '', ...rest]: readonly string[],
): void {
  const [value, known] = [getOwn(from, step), getOwn(into, step)];
  if (rest.length > 0 && isRecord(value) && isRecord(known)) {
    addSiblingKeys(value, known, rest);
    return;
  }
  if (!isRecord(from) || Array.isArray(from)) return;
  for (const key of Object.keys(from)) if (!Object.hasOwn(into, key)) into[key] = null;
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/** Pads a list with nulls up to the index, because JSON has no sparse arrays. */
function setMember(into: Record<string, unknown>, key: string, value: unknown): void {
  if (Array.isArray(into)) {
    const index = Number(key);
    while (into.length < index) into.push(null);
  }
  into[key] = value;
}
