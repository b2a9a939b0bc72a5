/** Resolves the values of a run's variables (T1.2a, T5.1). */
import { MAX_VARIABLES_BYTES } from '../../../api/terraform/bounds.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import type { VariableSpec } from '../../../api/terraform/schema/common.js';
import { validateVariableName } from '../../../api/terraform/variables.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { AccountReader } from './account.js';
import {
  collectMaskedTexts,
  toFormerParts,
  toMaskedEntries,
  collectSecretValues,
} from '../../../api/terraform/sensitive-values.js';
import type { OutputTexts } from '../../../api/terraform/state/outputs.js';
import type { EarlierRuns } from '../../../api/terraform/source/notes.js';
import type { ConfigFile } from '../../../api/terraform/source/config-scan.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';

/**
 * Resolves and sorts the workspace's variables. A run variable overrides the workspace variable with the same type and
 * key.
 *
 * @throws OperationRefused `InvalidVariable`, `SecretNotFound`, `ConfigMapNotFound`, `Forbidden`
 */
export async function resolveRunVariables(
  workspace: readonly VariableSpec[],
  run: readonly VariableSpec[],
  reader: AccountReader,
): Promise<Variable[]> {
  const chosen = new Map([...workspace, ...run].map((spec) => [nameOf(spec), spec]));
  const variables: Variable[] = [];
  for (const [, spec] of [...chosen].sort(([a], [b]) => (a < b ? -1 : 1)))
    variables.push(await resolveVariable(spec, reader));
  return variables;
}

/** A value whose Secret or ConfigMap is gone is left out, so the plan that it is for uses the default (T14.10). */
export async function resolveEarlierValues(
  { earlierValues = [] }: PinnedSpecs,
  reader: AccountReader,
): Promise<Variable[]> {
  const variables: Variable[] = [];
  for (const [set, specs] of earlierValues.entries())
    for (const { variableType, ...rest } of await resolveAvailable(specs, reader))
      variables.push({ ...rest, variableType: 'earlier', earlier: { set, variableType } });
  return variables;
}

async function resolveAvailable(specs: readonly VariableSpec[], reader: AccountReader): Promise<Variable[]> {
  const variables: Variable[] = [];
  for (const spec of specs) {
    try {
      variables.push(await resolveVariable(spec, reader));
    } catch (error) {
      if (!(error instanceof OperationRefused)) throw error;
    }
  }
  return variables;
}

/** The state may contain a secret of the workspace that this run overrides. Its Secret need not exist any more. */
export async function withOverriddenSecrets(
  earlier: Partial<EarlierRuns>,
  { workspace, run }: PinnedSpecs,
  reader: AccountReader,
): Promise<Partial<EarlierRuns>> {
  const own = new Set(run.variables?.map(nameOf));
  const overridden = await resolveAvailable(
    (workspace.variables ?? []).filter((one) => own.has(nameOf(one))),
    reader,
  );
  const secrets = collectSecretValues(overridden);
  const parts = collectMaskedTexts(overridden).filter((text) => !secrets.includes(text));
  return {
    secrets: [...(earlier.secrets ?? []), ...secrets],
    secretParts: [...(earlier.secretParts ?? []), ...parts],
  };
}

/**
 * Lists the secrets of a run that are not among its variables. A former secret that the run now gets as an ordinary
 * value, or that its root module spells out, is none any more. Its entry tells the server so.
 */
export function listMaskedEntries(
  variables: readonly Variable[],
  remote: readonly OutputTexts[],
  { secrets = [], secretParts = [] }: Partial<EarlierRuns> = {},
  root: readonly ConfigFile[] = [],
): Variable[] {
  const outputs = toMaskedEntries(
    'remote',
    remote.flatMap(({ sensitive }) => sensitive),
  );
  const all = [
    ...variables,
    ...outputs,
    ...toMaskedEntries(
      'remote',
      remote.flatMap(({ plain }) => plain),
    ),
  ];
  const current = new Set(collectMaskedTexts(all.map((variable) => ({ ...variable, sensitive: true }))));
  const isFormer = (value: string): boolean =>
    !current.has(value) && !root.some(({ text }) => text.includes(JSON.stringify(value)));
  const stillSecret = new Set(collectMaskedTexts([...variables, ...outputs]));
  const revealed = [...secrets, ...secretParts].filter(
    (value) => !isFormer(value) && !stillSecret.has(value),
  );
  return [
    ...outputs,
    ...toMaskedEntries('former', secrets.filter(isFormer)),
    ...toFormerParts(secretParts.filter(isFormer)),
    ...toMaskedEntries('former', revealed).map((entry) => ({ ...entry, sensitive: false })),
  ];
}

/** @throws OperationRefused `TooLarge` */
export function serializeVariables(variables: readonly Variable[]): Buffer {
  const bytes = Buffer.from(JSON.stringify(variables));
  if (bytes.length > MAX_VARIABLES_BYTES)
    throw new OperationRefused({
      reason: 'TooLarge',
      message: `the variables total ${bytes.length} bytes; the limit is ${MAX_VARIABLES_BYTES}`,
    });
  return bytes;
}

const nameOf = ({ key, variableType = 'terraform' }: VariableSpec): string => `${variableType} ${key}`;

async function resolveVariable(spec: VariableSpec, reader: AccountReader): Promise<Variable> {
  const { key, variableType = 'terraform', valueFormat = 'string', sensitive = false } = spec;
  const refusal = validateVariableName({ key, variableType });
  if (refusal !== undefined) throw new OperationRefused(refusal);
  const { value, isSecret } = await resolveValue(spec, reader);
  return { key, value, variableType, valueFormat, sensitive: sensitive || isSecret };
}

async function resolveValue(
  { key, value, valueFrom }: VariableSpec,
  reader: AccountReader,
): Promise<{ value: string; isSecret: boolean }> {
  const what = `which is the source of variable ${key}`;
  const { secretKeyRef, configMapKeyRef } = valueFrom ?? {};
  if (secretKeyRef !== undefined)
    return { value: await reader.secretKey(secretKeyRef, what), isSecret: true };
  if (configMapKeyRef === undefined) return { value: value ?? '', isSecret: false };
  const files = await reader.configMap(configMapKeyRef.name, what);
  const found = files.get(configMapKeyRef.key);
  if (found === undefined)
    throw new OperationRefused({
      reason: 'ConfigMapNotFound',
      message: `ConfigMap ${configMapKeyRef.name} has no key "${configMapKeyRef.key}", ${what}; it has ${[...files.keys()].join(', ') || 'none'}`,
    });
  return { value: found.toString('utf8'), isSecret: false };
}
