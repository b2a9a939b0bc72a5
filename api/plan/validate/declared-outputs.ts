/** Validates the outputs that actions declare, and the steps that read them (S8.1, S8.4). */
import { error, formatFieldValue, childPath, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import {
  listDeclaredOutputs,
  listResultConditions,
  resultVariablesOf,
  listValueNames,
} from '../actions/result-expressions.js';
import type { ActionExpression, OutputField } from '../actions/result-expressions.js';
import { filterActionTypes, findDescriptor } from '../actions/table.js';
import { MAX_OUTPUTS } from '../schema/actions/step-fields.js';
import type { FieldReferences } from '../template/references.js';
import { SECRET_NAME } from '../template/secret-names.js';
import type { Action } from '../types.js';
import { checkResultExpression } from '../when/result-expression.js';

/** A name that both a placeholder and a condition can read. */
const OUTPUT_NAME = /^[A-Za-z][A-Za-z0-9_-]{0,62}$/;

/** Validates an action's declared outputs, and the conditions over its result. */
export function checkResultExpressions(action: Action, path: string): Problem[] {
  return [
    ...listResultConditions(action).flatMap((condition) => compile(condition, path)),
    ...checkDeclarations(action, 'outputs', path),
    ...checkDeclarations(action, 'secretOutputs', path),
    ...Object.keys(action.secrets ?? {}).flatMap((name) =>
      checkValueName(name, childPath(`${path}.secrets`, name)),
    ),
    ...warnAboutPlainSecrets(action, path),
  ];
}

function compile({ path: field, expression }: ActionExpression, path: string): Problem[] {
  const message = checkResultExpression(expression);
  return message === undefined ? [] : [error(`${path}.${field}`, 'InvalidExpression', message)];
}

function checkDeclarations(action: Action, field: OutputField, path: string): Problem[] {
  const outputs = listDeclaredOutputs(action, field);
  const unusable = outputs.length === 0 ? undefined : findUnusableOutputs(action, field, outputs.length);
  if (unusable !== undefined) return [error(`${path}.${field}`, 'InvalidField', unusable)];
  return outputs.flatMap((output) => [
    ...compile(output, path),
    ...checkValueName(output.name, `${path}.${output.path}`),
  ]);
}

function checkValueName(name: string, path: string): Problem[] {
  const message = `has the name ${formatFieldValue(name)}; a name starts with a letter and has at most 63 letters, digits, "_" and "-"`;
  return OUTPUT_NAME.test(name) ? [] : [error(path, 'InvalidName', message)];
}

const warnAboutPlainSecrets = (action: Action, path: string): Problem[] =>
  listDeclaredOutputs(action)
    .filter(({ name }) => action.type === 'Exec' && SECRET_NAME.test(name))
    .map((output) =>
      warning(
        `${path}.${output.path}`,
        'SuspectField.secretOutput',
        'is stored in status, where anyone who can view the run can read it; if it is a secret, declare it in secretOutputs',
      ),
    );

function findUnusableOutputs(action: Action, field: OutputField, count: number): string | undefined {
  if (count > MAX_OUTPUTS) return `has ${count} entries; must have at most ${MAX_OUTPUTS}`;
  if (field === 'secretOutputs' && findDescriptor(action.type)?.hasSecretOutputs !== true)
    return `is set, but the result of a ${action.type} action is not private to the worker; only ${filterActionTypes(({ hasSecretOutputs }) => hasSecretOutputs === true).join(' and ')} support secret outputs`;
  if (resultVariablesOf(action).length > 0) return undefined;
  const types = filterActionTypes((descriptor) => 'resultVariables' in descriptor).join(', ');
  return `is set, but this ${action.type} action has no result to read; only ${types} (for an object) support outputs`;
}

/** Reports reads of outputs that their action does not declare, and of response bodies that are sensitive. */
export function checkOutputReads(
  actions: readonly Action[],
  mentions: readonly FieldReferences[],
): Problem[] {
  const byName = new Map(actions.map((action) => [action.name, action]));
  return mentions.flatMap(({ path, outputReads }) =>
    [...outputReads.named].flatMap(([name, paths]) => {
      const source = byName.get(name);
      const messages =
        source === undefined
          ? []
          : [...paths].flatMap(
              (read) => findUnreadable(source, read) ?? findUnreadableSecret(source, read) ?? [],
            );
      return messages.map((message) => error(path, 'UndefinedOutput', message));
    }),
  );
}

function findUnreadable(source: Action, read: string): string | undefined {
  const { name, http } = source;
  if (read === 'httpResponse.body' && http?.sensitive === true)
    return `reads the response body of action "${name}", which is sensitive; declare the needed values in its outputs`;
  const [root, value] = read.split('.');
  if (root !== 'values' || value === undefined || listValueNames(source).includes(value)) return undefined;
  const declared = listValueNames(source).join(', ') || 'none';
  return `reads output "${value}", which action "${name}" does not declare; it declares ${declared}`;
}

function findUnreadableSecret({ name, secretOutputs }: Action, read: string): string | undefined {
  if (read === 'httpResponse.body' && secretOutputs !== undefined)
    return `reads the response body of action "${name}", which its secretOutputs hide; declare the needed values in its outputs`;
  const [root, ...rest] = read.split('.');
  const declared = Object.keys(secretOutputs ?? {});
  return root !== 'secrets' || declared.includes(rest.join('.'))
    ? undefined
    : `reads secret output "${rest.join('.')}", which action "${name}" does not declare; it declares ${declared.join(', ') || 'none'}`;
}
