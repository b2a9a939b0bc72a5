/** Collects the values that plan text, outputs and inventories must not contain (T30.2). */
import { listScalarTexts } from '../../../../api/terraform/json/values.js';
import { parseOperationId, type Variable } from '../../../../api/terraform/operation/terms.js';
import { createSecretMask, type SecretMask } from '../../../../api/terraform/secret-mask.js';
import { readOutputSecrets } from '../../../../api/terraform/state/outputs.js';
import {
  listSensitiveTexts,
  readStateResources,
  type StateResource,
} from '../../../../api/terraform/state/resources.js';
import { collectSecretValues, toMaskedEntries } from '../../../../api/terraform/sensitive-values.js';
import type { StateStore } from '../../store/state-store.js';
import { readJsonContent } from '../json-contents.js';
import { findRunArtefact, readPinnedRun, readRunSnapshot } from '../runs/plans.js';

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

/** Returns the lists of the latest state's runs and, if given, of another run (T5.5). */
export async function readSecretLists(
  store: StateStore,
  workspace: string,
  run?: string,
): Promise<Variable[]> {
  const runs = new Set([...(run === undefined ? [] : [run]), ...(await listRunsOfState(store, workspace))]);
  return (await Promise.all([...runs].map((each) => readSecretList(store, workspace, each)))).flat();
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
  for (const text of collectSecretValues(await readSecretLists(store, workspace, run))) mask.addSecret(text);
  await visitResources(store, workspace, (resource) => {
    for (const text of listSensitiveTexts(resource)) mask.addSensitiveValue(text);
  });
  return mask;
}

/** A runner gets the state anyway, so it learns nothing from the secrets that the state contains. */
export async function listFormerSecrets(store: StateStore, workspace: string): Promise<string[]> {
  // They are passed on once. Otherwise a value that is no secret any more would be masked for good.
  const lists = (await readSecretLists(store, workspace)).filter(
    ({ variableType }) => variableType !== 'former',
  );
  const secrets = collectSecretValues(lists);
  const found = new Set<string>();
  if (secrets.length === 0) return [];
  await visitResources(store, workspace, ({ address, attributes }) => {
    const text = [address, ...listScalarTexts(attributes)].join('\0');
    for (const secret of secrets) if (text.includes(secret)) found.add(secret);
  });
  return [...found];
}

async function visitResources(
  { versions }: StateStore,
  workspace: string,
  visit: (resource: StateResource) => void,
): Promise<void> {
  const newest = await versions.newest(workspace);
  if (newest !== undefined)
    await readStateResources(versions.read(workspace, newest), visit, { withData: true });
}
