/** Keeps secrets out of every field whose value is stored or shown (S11.10). */
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { childPath, error, warning } from '../../core/schemas/fields.js';
import { rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import type { Action } from '../schema/actions/action.js';
import type { FieldReferences } from '../template/references.js';
import { listSecretUses } from '../template/secret-uses.js';
import { collectStrings } from './sample.js';

const SECRET_PLACES = 'a secret is allowed only in http.body, http.headers, exec.stdin and job.script.env';
const PLACEHOLDER = /\{\{[- \t]*\.?secrets\.([\w-]+)[^{}\n]*\}\}|\$\(secrets\.([\w-]+)\)/g;

/** Validates the secrets of a workflow's actions and of their rollbacks. */
export function checkSecrets(
  actions: readonly Action[],
  mentions: readonly FieldReferences[],
  path: string,
): Problem[] {
  const inSteps = actions.flatMap((action, index) => {
    const [at, rollback] = [`${path}[${index}]`, rollbackOf(action)];
    return [
      ...checkStep(action, at),
      ...(rollback === undefined ? [] : checkStep(rollback, `${at}.rollback`)),
    ];
  });
  const inConditions = mentions
    .filter(({ isCondition }) => isCondition)
    .flatMap(({ path: at, outputReads: { named, any } }) => {
      const read = [any, ...named.values()]
        .flatMap((paths) => [...paths])
        .find((one) => /^secrets(\.|$)/.test(one));
      return read === undefined
        ? []
        : error(at, 'SecretRefused', `reads a secret output (${read}); ${SECRET_PLACES}`);
    });
  return [...inSteps, ...inConditions];
}

function checkStep({ rollback: _, ...step }: Action, path: string): Problem[] {
  if (!JSON.stringify(step).includes('secrets')) return [];
  const { field, secretFields = [] } = findDescriptor(step.type) ?? {};
  const allowed = secretFields.map((name) => `${path}.${field}.${name}`);
  const check = (value: unknown, at: string): Problem[] => {
    if (allowed.includes(at)) return warnAboutLiterals(value, step, at);
    if (typeof value === 'string') return refuseSecrets(value, step, at);
    if (Array.isArray(value)) return value.flatMap((item, index) => check(item, childPath(at, index)));
    return Object.entries(isObject(value) ? value : {}).flatMap(([key, item]) => [
      ...check(key, at),
      ...check(item, childPath(at, key)),
    ]);
  };
  return check(step, path);
}

/** Warns only in a command, because elsewhere such text may be a template for another program. */
function refuseSecrets(value: string, step: Action, path: string): Problem[] {
  const uses = listSecretUses(value, step);
  if (uses.length > 0 || step.type !== 'Exec')
    return uses.map(({ text }) => error(path, 'SecretRefused', `has ${text}; ${SECRET_PLACES}`));
  return [...value.matchAll(PLACEHOLDER)].map(([text]) =>
    warning(path, 'SuspectPlaceholder', `${text} is left as literal text; ${SECRET_PLACES}`),
  );
}

function warnAboutLiterals(value: unknown, step: Action, path: string): Problem[] {
  const declared = Object.keys(step.secrets ?? {});
  return collectStrings(value)
    .flatMap((text) => [...text.matchAll(PLACEHOLDER)])
    .flatMap(([text, braced, inParentheses]) => {
      const name = braced ?? inParentheses ?? '';
      if (!declared.includes(name))
        return warning(
          path,
          'SuspectPlaceholder',
          `${text} is left as literal text, because the action does not declare "${name}" in secrets; it declares ${declared.join(', ') || 'none'}`,
        );
      return listSecretUses(text, step).length > 0
        ? []
        : error(
            path,
            'InvalidPlaceholder',
            `${text} is not a valid placeholder; use {{ .secrets.${name} }} or {{ .secrets.${name} | toJson }}`,
          );
    });
}
