/** Decides where on an object's page each operation and problem appears. */
import type { ViewProblem, ViewStep, ViewWait } from '../../../../api/core/view/model.js';
import { isStepChoice } from '../../inputs.js';
import type { ObjectState, OfferedOperation } from '../../protocol.js';

/** These stop or reconfigure a run. They are no answer to what it waits for. */
const UNRELATED =
  /^(pause|(force-)?cancel|terminate|temporal-lost|continue-emergency|interrupt|kill|trigger-o(n|ff))$/;

const needsStep = ({ inputs }: OfferedOperation): boolean => inputs.some(({ type }) => type === 'step');

/** Splits the operations into those that answer a wait and those of the whole object. A step shows the rest. */
export function placeOperations({ operations, waits }: ObjectState): {
  answersTo: (wait: ViewWait) => OfferedOperation[];
  general: OfferedOperation[];
} {
  const placed = operations.filter((operation) => !needsStep(operation));
  const answersTo = (wait: ViewWait): OfferedOperation[] =>
    placed.filter(({ id, step }) => step === wait.step && (step !== undefined || !UNRELATED.test(id)));
  const answers = new Set(waits.flatMap(answersTo));
  return {
    answersTo,
    general: placed.filter((operation) => operation.step === undefined && !answers.has(operation)),
  };
}

/** An operation for this very step outranks one for any step. */
export function listStepOperations({ operations }: ObjectState, step: ViewStep): OfferedOperation[] {
  const own = operations.filter((operation) => operation.step === step.id);
  return own.length > 0
    ? own
    : operations.filter(({ inputs }) => inputs.some((input) => isStepChoice(input, step)));
}

export const belongsTo = ({ step }: ViewProblem, parent: string | undefined): boolean =>
  parent !== undefined && `${step}/`.startsWith(`${parent}/`);

/** The problems at or below a step. Earlier attempts belong to its details. */
export function listCauses({ problems, steps }: ObjectState, parent: string | undefined): ViewProblem[] {
  const attempts = new Set<string | undefined>(
    steps.filter(({ level }) => level === 'attempt').map(({ id }) => id),
  );
  return problems.filter((problem) => belongsTo(problem, parent) && !attempts.has(problem.step));
}
