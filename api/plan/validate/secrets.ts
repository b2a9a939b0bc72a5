/** Keeps secrets out of every field whose value is stored or shown (S11.10). */
import { isObject } from '../../core/json.js';
import { mistake, type Problem } from '../../core/problem.js';
import { findSimilarNames } from '../../core/similar-names.js';
import { childPath, error } from '../../core/schemas/fields.js';
import { rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import type { Action } from '../schema/actions/action.js';
import { ESCAPE } from '../template/near-miss.js';
import type { FieldReferences } from '../template/references.js';
import { listSecretUses } from '../template/secret-uses.js';
import { collectStrings } from './sample.js';

const SECRET_PLACES = 'a secret is allowed only in http.body, http.headers, exec.stdin and job.script.env';
const PLACEHOLDER = /\{\{[- \t]*\.?secrets\.([\w-]+)[^{}\n]*\}\}|\$\(secrets\.([\w-]+)\)/g;
const SINGULAR = /\{\{[- \t]*\.?secret\.([\w-]+)[^{}\n]*\}\}|\$\(secret\.([\w-]+)\)/g;

/** GitHub Actions writes `${{ secrets.NAME }}`. */
const isForeign = ({ input, index, 0: text }: RegExpExecArray): boolean =>
  input[index - 1] === '$' && text.startsWith('{{');

const describeEscape = (text: string): string =>
  `To keep it as text, write ${text.slice(0, 2)}${ESCAPE}${text.slice(2)}`;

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
    if (allowed.includes(at)) return checkPlaceholders(value, step, at);
    if (typeof value === 'string') return refuseSecrets(value, step, at);
    if (Array.isArray(value)) return value.flatMap((item, index) => check(item, childPath(at, index)));
    return Object.entries(isObject(value) ? value : {}).flatMap(([key, item]) => [
      ...check(key, at),
      ...check(item, childPath(at, key)),
    ]);
  };
  return check(step, path);
}

/** An undeclared secret counts only in a command, because elsewhere such text may be a template for another program. */
function refuseSecrets(value: string, step: Action, path: string): Problem[] {
  const uses = listSecretUses(value, step);
  if (uses.length > 0 || step.type !== 'Exec')
    return uses.map(({ text }) => error(path, 'SecretRefused', `has ${text}; ${SECRET_PLACES}`));
  return [...value.matchAll(PLACEHOLDER)]
    .filter((match) => !isForeign(match))
    .map(([text]) =>
      mistake(path, 'SuspectPlaceholder', `has ${text}, but ${SECRET_PLACES}. ${describeEscape(text)}`),
    );
}

function checkPlaceholders(value: unknown, step: Action, path: string): Problem[] {
  const declared = Object.keys(step.secrets ?? {});
  const findAll = (pattern: RegExp): { match: RegExpExecArray; text: string; name: string }[] =>
    collectStrings(value)
      .flatMap((text) => [...text.matchAll(pattern)])
      .map((match) => ({ match, text: match[0], name: match[1] ?? match[2] ?? '' }));
  const suspect = (text: string, why: string, meant: string | undefined): Problem => {
    const fix = meant === undefined ? 'declare it.' : `did you mean {{ .secrets.${meant} }}?`;
    return mistake(path, 'SuspectPlaceholder', `${text} ${why}; ${fix} ${describeEscape(text)}`);
  };
  return [
    ...findAll(PLACEHOLDER).flatMap(({ match, text, name }) => {
      if (!declared.includes(name)) {
        const why = `names a secret that the action does not declare in secrets (it declares ${declared.join(', ') || 'none'})`;
        return isForeign(match) ? [] : suspect(text, why, findSimilarNames(name, declared, 1)[0]);
      }
      return listSecretUses(text, step).length > 0
        ? []
        : error(
            path,
            'InvalidPlaceholder',
            `${text} is not a valid placeholder; use {{ .secrets.${name} }} or {{ .secrets.${name} | toJson }}`,
          );
    }),
    ...findAll(SINGULAR)
      .filter(({ name }) => declared.includes(name))
      .map(({ text, name }) => suspect(text, 'is not a placeholder', name)),
  ];
}
