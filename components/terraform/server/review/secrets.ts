/** Collects the values that plan text, outputs and inventories must not contain (T30.2). */
import { listScalarTexts } from '../../../../api/terraform/json/values.js';
import { parseOperationId, type Variable } from '../../../../api/terraform/operation/terms.js';
import { createSecretMask, type SecretMask } from '../../../../api/terraform/secret-mask.js';
import { readOutputSecrets, readOutputTexts } from '../../../../api/terraform/state/outputs.js';
import {
  listSensitiveTexts,
  readStateResources,
  type StateResource,
} from '../../../../api/terraform/state/resources.js';
import {
  collectMaskedTexts,
  collectSecretValues,
  MIN_PART_LENGTH,
  toMaskedEntries,
} from '../../../../api/terraform/sensitive-values.js';
import type { StateStore } from '../../store/state-store.js';
import { readJsonContent } from '../json-contents.js';
import { findRunArtefact, readPinnedRun, readRunSnapshot } from '../runs/plans.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { EarlierRuns } from '../../../../api/terraform/source/notes.js';
import { findOutcome } from '../state/kept-variables.js';
import { isDeepStrictEqual } from 'node:util';
import { listOwnVariables } from '../../../../api/terraform/kept-variables.js';
import type { VersionRow } from '../../store/rows.js';

/**
 * Lists the runs whose secrets the latest state may contain: the last apply, and the apply that wrote the state. They
 * differ while an apply is running, and after one that stored nothing.
 */
export async function listRunsOfState(
  { slots, versions, operations }: StateStore,
  workspace: string,
): Promise<string[]> {
  const { lastApply } = await slots.slot(workspace);
  const by = (await versions.newest(workspace))?.by;
  const author = by !== undefined && 'operation' in by ? parseOperationId(by.operation)?.run : undefined;
  // A run whose data has expired has no operations.
  const hasAuthor =
    author !== undefined && author !== lastApply && (await operations.ofRun(author)).length > 0;
  return [...(lastApply === undefined ? [] : [lastApply]), ...(hasAuthor ? [author] : [])];
}

/**
 * Returns what the latest state may contain: the lists of its runs, and the secrets that the workspace has had (T5.5).
 *
 * @param run its own list already has those of the latter that the state contains
 */
export async function readSecretLists(
  store: StateStore,
  workspace: string,
  run?: string,
): Promise<Variable[]> {
  const runs = new Set([...(run === undefined ? [] : [run]), ...(await listRunsOfState(store, workspace))]);
  const lists = await Promise.all([...runs].map((each) => readSecretList(store, workspace, each)));
  const known = run === undefined ? await store.notes.read<Variable[]>(workspace, 'secrets') : undefined;
  return [...(known ?? []), ...lists.flat()];
}

const identify = (version: VersionRow | undefined): string =>
  `${version?.facts.lineage}/${version?.facts.serial}`;

/** A state that a user has written may contain a secret of the workspace that no run has read yet. */
export async function areSecretsUnknown(
  { slots, notes, versions }: StateStore,
  workspace: string,
): Promise<boolean> {
  if ((await slots.slot(workspace)).hasSecrets !== true) return false;
  const newest = await versions.newest(workspace);
  const isWrittenByUser = newest !== undefined && 'user' in newest.by && newest.rollbackOf === undefined;
  return isWrittenByUser && (await notes.read(workspace, 'secretsReadAt')) !== identify(newest);
}

/** Bounds the cost of searching a state. A secret that the state contains is listed by every run, so it stays. */
const MAX_EARLIER_SECRETS = 100;

/** Adds a run's secrets to those that the workspace has had, and removes those that the run has as ordinary values. */
export async function rememberSecrets(
  store: StateStore,
  { run, workspace, type, specs }: RunPin,
): Promise<void> {
  // A user who may only plan must not change what is shown.
  const hasOwnInput =
    specs !== undefined &&
    ((specs.run.configuration ?? specs.run.vcs?.pullRequest) !== undefined ||
      listOwnVariables(specs).length > 0);
  if (type !== 'plan_and_apply' && hasOwnInput) return;
  const version = identify(await store.versions.newest(workspace));
  const list = await readSecretList(store, workspace, run);
  const current = list.filter(({ sensitive, variableType }) => sensitive && variableType !== 'git');
  const listed = new Set(list.map(({ value }) => value));
  await store.notes.update<Variable[]>(workspace, 'secrets', (known) => {
    const earlier = (known ?? []).filter(
      ({ value, variableType }) =>
        !listed.has(value) && value.length >= MIN_PART_LENGTH && variableType !== 'environment',
    );
    const next = [...earlier.slice(-MAX_EARLIER_SECRETS), ...current];
    return isDeepStrictEqual(next, known) ? undefined : next;
  });
  await store.notes.update<string>(workspace, 'secretsReadAt', (at) =>
    at === version ? undefined : version,
  );
}

export async function adoptSecrets(store: StateStore, workspace: string, from: string): Promise<void> {
  const adopted = (await readSecretLists(store, from)).filter(({ sensitive }) => sensitive);
  if (adopted.length > 0)
    await store.notes.update<Variable[]>(workspace, 'secrets', (known = []) => [...known, ...adopted]);
  if (await areSecretsUnknown(store, from)) return;
  const version = identify(await store.versions.newest(from));
  await store.notes.update<string>(workspace, 'secretsReadAt', () => version);
}

async function readSecretList(store: StateStore, workspace: string, run: string): Promise<Variable[]> {
  const row = await findRunArtefact(store, run, 'variables');
  const variables =
    row === undefined ? [] : await readJsonContent<Variable[]>(store.contents, workspace, row);
  if ((await readRunSnapshot(store, run))?.notes !== undefined) return variables;
  // A run of release 0.2.0 has not listed the outputs that it read.
  for (const { workspace: source } of (await readPinnedRun(store, run)).pin.specs?.remoteData ?? []) {
    const newest = source === undefined ? undefined : await store.versions.newest(source);
    if (source === undefined || newest === undefined) continue;
    const sensitive = await readOutputSecrets(store.versions.read(source, newest));
    variables.push(...toMaskedEntries('remote', sensitive));
  }
  return variables;
}

/** Builds the mask for texts that show attributes. A plan shows the old value of a secret that has been rotated. */
export async function buildSecretMask(
  store: StateStore,
  workspace: string,
  run?: string,
): Promise<SecretMask> {
  const mask = createSecretMask();
  for (const text of collectMaskedTexts(await readSecretLists(store, workspace, run))) mask.addSecret(text);
  await visitResources(store, workspace, (resource) => {
    for (const text of listSensitiveTexts(resource)) mask.addSensitiveValue(text);
  });
  return mask;
}

/** A runner gets the state anyway, so it learns nothing from the secrets that the state contains. */
export async function listFormerSecrets(
  store: StateStore,
  workspace: string,
): Promise<Pick<EarlierRuns, 'secrets' | 'secretParts'>> {
  const { lastApply } = await store.slots.slot(workspace);
  const isSettled =
    lastApply !== undefined && findOutcome(await store.operations.ofRun(lastApply)) === 'applied';
  // A short value, such as "admin", would otherwise be masked for as long as any attribute contains it.
  const lists = (await readSecretLists(store, workspace)).filter(
    ({ variableType, value }) => !isSettled || variableType !== 'former' || value.length >= MIN_PART_LENGTH,
  );
  const found = await findInState(store, workspace, collectMaskedTexts(lists));
  const credentials = new Set(collectSecretValues(lists));
  return {
    secrets: found.filter((text) => credentials.has(text)),
    secretParts: found.filter((text) => !credentials.has(text)),
  };
}

async function findInState(
  store: StateStore,
  workspace: string,
  texts: readonly string[],
): Promise<string[]> {
  const newest = texts.length === 0 ? undefined : await store.versions.newest(workspace);
  if (newest === undefined) return [];
  const missing = new Set(texts);
  const search = (parts: readonly string[]): void => {
    const joined = parts.join('\0');
    for (const text of missing) if (joined.includes(text)) missing.delete(text);
  };
  search(await readOutputTexts(store.versions.read(workspace, newest)));
  await visitResources(store, workspace, ({ address, attributes }) =>
    search([address, ...listScalarTexts(attributes)]),
  );
  return texts.filter((text) => !missing.has(text));
}

export async function visitResources(
  { versions }: StateStore,
  workspace: string,
  visit: (resource: StateResource) => void,
): Promise<void> {
  const newest = await versions.newest(workspace);
  if (newest !== undefined)
    await readStateResources(versions.read(workspace, newest), visit, { withData: true });
}
