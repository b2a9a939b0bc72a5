/**
 * Finds the secrets of a response that a plan passes to a nested run, a Job or a command's arguments (S17.12). Viewers
 * could read them in the spec of that run or Job, or in what the command echoes.
 */
import { mistake, type Problem } from '../../core/problem.js';
import { childPath } from '../../core/schemas/fields.js';
import { rollbackOf } from '../actions/action-defaults.js';
import { collectReferences } from '../template/placeholders.js';
import { namesASecret } from '../template/secret-names.js';
import type { Action } from '../types.js';

interface SpecInput {
  path: string;
  reads: ReturnType<typeof collectReferences>;
  isSecret: boolean;
}

function listSpecInputs(action: Action, path: string): SpecInput[] {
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
    ...Object.entries(action.job?.script?.env ?? {}).map(([name, value]) => ({
      path: childPath(`${path}.job.script.env`, name),
      reads: collectReferences(value),
      isSecret: namesASecret(name),
    })),
    { path: `${path}.job.template`, reads: collectReferences(action.job?.template), isSecret: false },
    { path: `${path}.exec.command`, reads: collectReferences(action.exec?.command), isSecret: false },
    ...(rollback === undefined ? [] : listSpecInputs(rollback, `${path}.rollback`)),
  ];
}

const hidesResponse = ({ type, http }: Action): boolean => type === 'HTTP' && http?.sensitive !== false;

const refuse = (path: string, source: string): Problem =>
  mistake(
    path,
    'SecretRefused',
    `passes a secret from the response of action "${source}" to where every viewer could read it; declare it in secretOutputs for a script or a command's stdin, and let a nested run obtain it or read it from a Secret; if viewers may see it, set http.sensitive: false on "${source}"`,
  );

/** Checks the reads within one workflow. `path` is that of the list. */
export function findPublishedSecrets(actions: readonly Action[], path: string): Problem[] {
  const hiding = new Set(actions.filter(hidesResponse).map(({ name }) => name));
  return actions
    .flatMap((action, index) => listSpecInputs(action, `${path}[${index}]`))
    .flatMap((input) =>
      [...input.reads.outputPaths]
        .filter(
          ([source, reads]) => hiding.has(source) && [...reads].some((read) => isSecretRead(input, read)),
        )
        .map(([source]) => refuse(input.path, source)),
    );
}

const isSecretRead = ({ isSecret }: SpecInput, read: string): boolean =>
  /^(values|httpResponse\.body)\b/.test(read) && (isSecret || namesASecret(read));

/** Checks a parameter that takes the output of an earlier stage, given the actions that receive it. */
export function findPublishedStageOutput(
  passed: { source: Action; output: string; parameter: string },
  readers: readonly Action[],
  path: string,
): Problem[] {
  const { source, output, parameter } = passed;
  const isPublished = readers
    .flatMap((action) => listSpecInputs(action, ''))
    .some(
      ({ reads, isSecret }) =>
        reads.params.has(parameter) && (isSecret || [output, parameter].some(namesASecret)),
    );
  return hidesResponse(source) && isPublished ? [refuse(path, source.name)] : [];
}
