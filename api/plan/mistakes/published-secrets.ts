/**
 * Finds the secrets of a response that a plan passes to a nested run (S17.12). They would become part of that run's spec,
 * which every viewer can read.
 */
import { mistake, type Problem } from '../../core/problem.js';
import { rollbackOf } from '../actions/action-defaults.js';
import { collectReferences } from '../template/placeholders.js';
import { namesASecret } from '../template/secret-names.js';
import type { Action } from '../types.js';

interface NestedInput {
  path: string;
  reads: ReturnType<typeof collectReferences>;
  isSecret: boolean;
}

function listNestedInputs(action: Action, path: string): NestedInput[] {
  const rollback = rollbackOf(action);
  return [
    ...(action.plan?.params ?? []).map(({ name, value }, index) => ({
      path: `${path}.plan.params[${index}].value`,
      reads: collectReferences(value),
      isSecret: namesASecret(name),
    })),
    ...(action.terraform?.variables ?? []).map(({ key, value, sensitive }, index) => ({
      path: `${path}.terraform.variables[${index}].value`,
      reads: collectReferences(value),
      isSecret: sensitive ?? namesASecret(key),
    })),
    ...(rollback === undefined ? [] : listNestedInputs(rollback, `${path}.rollback`)),
  ];
}

const hidesResponse = ({ type, http }: Action): boolean => type === 'HTTP' && http?.sensitive !== false;

const refuse = (path: string, source: string): Problem =>
  mistake(
    path,
    'SecretRefused',
    `passes a secret from the response of action "${source}" to a nested run, where every viewer could read it; let that run obtain it, or read it from a Secret; if viewers may see it, set http.sensitive: false on "${source}"`,
  );

/** Checks the reads within one workflow. `path` is that of the list. */
export function findPublishedSecrets(actions: readonly Action[], path: string): Problem[] {
  const hiding = new Set(actions.filter(hidesResponse).map(({ name }) => name));
  return actions
    .flatMap((action, index) => listNestedInputs(action, `${path}[${index}]`))
    .flatMap((input) =>
      [...input.reads.outputPaths]
        .filter(
          ([source, reads]) => hiding.has(source) && [...reads].some((read) => isSecretRead(input, read)),
        )
        .map(([source]) => refuse(input.path, source)),
    );
}

const isSecretRead = ({ isSecret }: NestedInput, read: string): boolean =>
  /^(values|httpResponse\.body)\b/.test(read) && (isSecret || namesASecret(read));

/** Checks a parameter that takes the output of an earlier stage, given the actions that receive it. */
export function findPublishedStageOutput(
  passed: { source: Action; output: string; parameter: string },
  readers: readonly Action[],
  path: string,
): Problem[] {
  const { source, output, parameter } = passed;
  const isPublished = readers
    .flatMap((action) => listNestedInputs(action, ''))
    .some(
      ({ reads, isSecret }) =>
        reads.params.has(parameter) && (isSecret || [output, parameter].some(namesASecret)),
    );
  return hidesResponse(source) && isPublished ? [refuse(path, source.name)] : [];
}
