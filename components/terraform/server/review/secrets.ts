/** Collects the values that plan text and inventories must not contain (T30.2). */
import { listScalarTexts, parseJsonExactly } from '../../../../api/terraform/json-values.js';
import { parseOperationId, type Variable } from '../../../../api/terraform/operation-terms.js';
import { createSecretMask, type SecretMask } from '../../../../api/terraform/secret-mask.js';
import { readRawOutputs } from '../../../../api/terraform/state-outputs.js';
import { listSensitiveTexts, readStateResources } from '../../../../api/terraform/state-resources.js';
import { collectSecretValues } from '../../../../api/terraform/variables.js';
import type { StateStore } from '../../store/state-store.js';
import { readJsonContent } from '../json-contents.js';
import { findRunArtefact, readPinnedRun } from '../runs/plans.js';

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

/** Returns the variables of a run with their values. */
export async function readRunVariables(
  store: StateStore,
  workspace: string,
  run: string,
): Promise<Variable[]> {
  const row = await findRunArtefact(store, run, 'variables');
  return row === undefined ? [] : readJsonContent(store.contents, workspace, row);
}

/**
 * Builds the mask for a workspace's latest state and, if given, a run. It includes the secrets of the last apply,
 * because a plan shows the old value of a secret that has been rotated.
 */
export async function buildSecretMask(
  store: StateStore,
  workspace: string,
  run?: string,
): Promise<SecretMask> {
  const mask = createSecretMask();
  const sources = new Set<string>();
  for (const each of new Set([
    ...(run === undefined ? [] : [run]),
    ...(await listRunsOfState(store, workspace)),
  ])) {
    for (const text of collectSecretValues(await readRunVariables(store, workspace, each)))
      mask.addSecret(text);
    for (const source of (await readPinnedRun(store, each)).pin.specs?.remoteData ?? [])
      if (source.workspace !== undefined) sources.add(source.workspace);
  }
  // The engine forgets that an output is sensitive when another workspace reads it.
  for (const source of sources)
    for (const text of await readSensitiveOutputs(store, source)) mask.addSecret(text);
  const newest = await store.versions.newest(workspace);
  if (newest === undefined) return mask;
  await readStateResources(
    store.versions.read(workspace, newest),
    (resource) => {
      for (const text of listSensitiveTexts(resource)) mask.addSensitiveValue(text);
    },
    { withData: true },
  );
  return mask;
}

async function readSensitiveOutputs({ versions }: StateStore, workspace: string): Promise<string[]> {
  const newest = await versions.newest(workspace);
  const outputs = newest === undefined ? [] : await readRawOutputs(versions.read(workspace, newest));
  return outputs.flatMap(({ json, isSensitive }) =>
    isSensitive ? listScalarTexts(parseJsonExactly(json)) : [],
  );
}
