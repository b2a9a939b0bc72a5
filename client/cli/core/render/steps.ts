/** Turns the steps of a view model into a tree. */
import { groupBy } from '../../../../api/core/group-by.js';
import type { ViewStep, Tone } from '../../../../api/core/view/model.js';
import { joinParts } from '../../../../api/core/view/parts.js';
import { withoutRepeats } from './repeats.js';
import { elapsed } from './time.js';
import type { TreeNode } from './tree.js';

export interface StepNode {
  step: ViewStep;
  /** The reason, message and retries, without the text that steps below it show. */
  note: string;
  children: StepNode[];
}

/** Earlier attempts are left out, because a view lists them as problems. */
export function nestSteps(steps: readonly ViewStep[]): StepNode[] {
  const byParent = groupBy(
    steps.filter(({ level }) => level !== 'attempt'),
    ({ parent }) => parent,
  );
  const toNode = (step: ViewStep): StepNode => {
    const children = (byParent.get(step.id) ?? []).map(toNode);
    const message = step.message && withoutRepeats(step.message, children.flatMap(listActionMessages));
    return { step, note: formatStepNote({ ...step, message }), children };
  };
  return (byParent.get(undefined) ?? []).map(toNode);
}

const listActionMessages = ({ step, children }: StepNode): string[] =>
  step.level === 'action' ? [step.message ?? ''] : children.flatMap(listActionMessages);

export const formatStepNote = ({ phase, reason, message, retries }: ViewStep): string =>
  joinParts(
    ' ',
    joinParts(': ', (phase === 'Failed' || phase === 'Skipped') && reason, message),
    retries > 0 && `(${retries} ${retries === 1 ? 'retry' : 'retries'})`,
  );

export const formatStepTime = ({ start, end }: ViewStep, now: number): string =>
  elapsed({ startTime: start, completionTime: end }, now);

/** Systems have phases of their own, which get the symbol of their tone. */
const TONE_PHASES: Partial<Record<Tone, string>> = {
  success: 'Succeeded',
  failure: 'Failed',
  running: 'Running',
  waiting: 'Running',
};

export const toCommonPhase = ({ phase, tone }: Pick<ViewStep, 'phase' | 'tone'>): string =>
  TONE_PHASES[tone] ?? phase;

export function stepTree(steps: readonly ViewStep[], now: number): TreeNode[] {
  const toTreeNode = ({ step, note, children }: StepNode): TreeNode => ({
    phase: step.phase === '' && step.facts !== undefined ? undefined : toCommonPhase(step) || undefined,
    label: step.name,
    kind: step.type,
    time: formatStepTime(step, now),
    note: joinParts('; ', note, step.detail),
    facts: step.facts?.map(({ label, value }) => `${label}: ${value}`),
    children: children.map(toTreeNode),
  });
  return nestSteps(steps).map(toTreeNode);
}
