/** Finds the parts of an HTTP response that later steps read. The other parts are not stored (S8.4). */
import { collectActionReferences, readsParameter } from '../template/references.js';
import type { FieldReferences } from '../template/references.js';
import type { Action } from '../types.js';
import { findStageOutput, outlineSnapshot } from './passed-sources.js';
import type { ResponseReads } from './run.js';
import type { Snapshot } from './snapshot-types.js';

export const BODY_PATH = 'httpResponse.body';

/**
 * The bridge renders these fields, and may not read Secrets. They name objects, or become the spec of a nested run, which
 * every viewer can read.
 */
const isPublic = ({ path }: FieldReferences): boolean =>
  /^(\.rollback)?\.(plan|terraform|target|accept)$/.test(path);

/** Returns undefined if no step reads the response, or if it is not sensitive. */
export function findResponseReads(
  snapshot: Snapshot,
  at: { stage: number; workflow: number },
  { name, type, http, outputs = {} }: Action,
): ResponseReads | undefined {
  if (type !== 'HTTP' || http?.sensitive === false) return undefined;
  const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
  const readers = listReaders((reference && outlineSnapshot(snapshot).actionsOf(reference)) ?? []);
  const passed = listPassedReads(snapshot).filter(
    (one) => one.stage === at.stage && one.workflow === at.workflow && one.action === name,
  );
  const reads: ResponseReads = { hidden: [], public: [] };
  for (const path of [BODY_PATH, ...Object.keys(outputs).map((value) => `values.${value}`)]) {
    const uses = [
      ...readers.filter((reader) => readsPath(reader, name, path)).map(isPublic),
      ...passed.filter((one) => one.path === path).map((one) => one.isPublic),
    ];
    if (uses.length > 0) reads[uses.includes(true) ? 'public' : 'hidden'].push(path);
  }
  return reads.hidden.length + reads.public.length === 0 ? undefined : reads;
}

const readsPath = ({ outputReads: { any, named } }: FieldReferences, action: string, path: string): boolean =>
  [...any, ...(named.get(action) ?? [])].some(
    (read) => read === '' || `${path}.`.startsWith(`${read}.`) || read.startsWith(`${path}.`),
  );

const knownReaders = new WeakMap<readonly Action[], FieldReferences[]>();

function listReaders(actions: readonly Action[]): FieldReferences[] {
  const readers =
    knownReaders.get(actions) ??
    actions
      // Most actions read nothing, and parsing them would slow down every run.
      .filter((action) => JSON.stringify(action).includes('outputs'))
      .flatMap((action) => collectActionReferences(action, ''))
      .filter(({ outputReads }) => outputReads.any.size + outputReads.named.size > 0);
  knownReaders.set(actions, readers);
  return readers;
}

interface PassedRead {
  stage: number;
  workflow: number;
  action: string;
  path: string;
  isPublic: boolean;
}

const knownPassedReads = new WeakMap<Snapshot, PassedRead[]>();

function listPassedReads(snapshot: Snapshot): PassedRead[] {
  const known = knownPassedReads.get(snapshot);
  if (known !== undefined) return known;
  const plan = outlineSnapshot(snapshot);
  const reads: PassedRead[] = [];
  for (const reference of plan.stages.flatMap(({ workflows }) => workflows))
    for (const { name, valueFrom } of reference.params ?? []) {
      const from = valueFrom?.stageOutput;
      const source = from && findStageOutput(plan, from);
      if (from === undefined || source?.kind !== 'found') continue;
      const fields = (plan.actionsOf(reference) ?? []).flatMap((one) => collectActionReferences(one, ''));
      reads.push({
        ...source.at,
        action: from.action,
        path: `values.${from.name}`,
        isPublic: fields.some((field) => isPublic(field) && readsParameter(field, name)),
      });
    }
  knownPassedReads.set(snapshot, reads);
  return reads;
}
