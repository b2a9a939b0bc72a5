/** Validates `finally` stages, and that only they read `runPhase` (S12.5). */
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { blockOf } from '../actions/action-defaults.js';
import { isRepeatable } from '../actions/exec.js';
import type { PlanOutline } from '../snapshot/passed-sources.js';
import type { Action, Stage } from '../types.js';
import { readsRunPhase } from '../when/when.js';
import { collectStrings, isTemplated } from './sample.js';

const ONLY_IN_FINALLY = 'reads runPhase, which exists only in a stage with finally: true';
const REPEATED_IN_FINALLY =
  'is a command without idempotent or readOnly, but a continuation runs a finally stage again; make the command safe to repeat, and say so';

export const checkFinallyStages = ({ stages, actionsOf }: PlanOutline): Problem[] =>
  stages.flatMap((stage, index) => {
    const path = `spec.stages[${index}]`;
    return [
      ...(stage.finally === true
        ? checkFinallyStage(stages, index, path)
        : checkOrdinaryStage(stages, stage, path)),
      ...stage.workflows.flatMap((reference, use) =>
        (actionsOf(reference) ?? []).flatMap((action) => {
          const [at, why] = [`${path}.workflows[${use}].workflowRef`, refuseAction(action, stage)];
          if (why !== undefined) return error(at, 'UnsupportedField', `action "${action.name}" ${why}`);
          return stage.finally === true && action.exec !== undefined && !isRepeatable(action.exec)
            ? warning(
                at,
                'UnsupportedField.repeatedCommand',
                `action "${action.name}" ${REPEATED_IN_FINALLY}`,
              )
            : [];
        }),
      ),
    ];
  });

function checkFinallyStage(stages: readonly Stage[], index: number, path: string): Problem[] {
  const next = stages.slice(index).find((stage) => stage.finally !== true);
  if (next !== undefined)
    return [
      error(
        `${path}.finally`,
        'InvalidField',
        `is true, but stage "${next.name}" comes after it; list the finally stages last`,
      ),
    ];
  if (index === 0)
    return [
      error(`${path}.finally`, 'InvalidField', 'is true for every stage; a plan needs a stage without it'),
    ];
  const { dependsOn = [] } = stages[index] ?? {};
  const message = `names ${dependsOn.join(', ')}, but a finally stage runs after all earlier stages, however they end; remove it, or test their phases in when`;
  return dependsOn.length === 0 ? [] : [error(`${path}.dependsOn`, 'InvalidField', message)];
}

const checkOrdinaryStage = (
  stages: readonly Stage[],
  { dependsOn = [], when }: Stage,
  path: string,
): Problem[] => [
  ...dependsOn.flatMap((name, index) =>
    stages.some((other) => other.finally === true && other.name === name)
      ? error(
          `${path}.dependsOn[${index}]`,
          'InvalidField',
          `is ${formatFieldValue(name)}, a finally stage, which runs last; name a stage without finally`,
        )
      : [],
  ),
  ...(readsRunPhase(when) ? [error(`${path}.when`, 'InvalidWhen', ONLY_IN_FINALLY)] : []),
];

function refuseAction(action: Action, stage: Stage): string | undefined {
  const { type, when } = action;
  if (stage.finally !== true) return readsRunPhase(when) ? ONLY_IN_FINALLY : undefined;
  const invalid = collectStrings(blockOf(action))
    .flatMap((text) => text.match(/\{\{[- \t]*\.runPhase\b[^{}]*\}\}/g) ?? [])
    .find((text) => !isTemplated(text));
  if (invalid !== undefined) return `has ${invalid}, which is not a valid placeholder; use {{ .runPhase }}`;
  return type === 'Approval'
    ? 'is an Approval, but a finally stage also runs after a cancel, and cannot wait for a user; move it to an earlier stage'
    : undefined;
}
