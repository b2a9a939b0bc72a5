/** What Stop and Start do about GitOps: they write the switch, ask the syncers to reconcile, and may suspend them (S19.5 to S19.7). */
import { splitPointer } from '../../../../api/core/documents/json-pointer.js';
import type { KubeObject } from '../../../../kube/object.js';
import { findContests, nestValue, readField } from '../../gitops/contests.js';
import type { Contest, ContestOptions, Field } from '../../gitops/contests.js';
import { recallDeclarations } from '../../gitops/gaps.js';
import { reconcileSyncers } from '../../gitops/reconcile.js';
import { suspendSyncers } from '../../gitops/suspend.js';
import { createSyncerFinder, isActive } from '../../gitops/syncers.js';
import { SELECTED_BY, type Change } from './changes.js';
import { listWorkloadFields, readMovedFields } from './moved-fields.js';
import { formatNames, type Session } from './session.js';
import type { Site } from './site.js';

/** A syncer may hang on a silent git host, and the step's own writes do not depend on it. */
const RECONCILE_MS = { planned: 30_000, emergency: 10_000 };

export function planSwitch(object: KubeObject, { scope, attempt }: Session): Change[] {
  if (scope.switch === undefined) return [];
  const { field, active, standby } = scope.switch;
  const [path, value] = [
    splitPointer(field),
    attempt.action.workloads?.operation === 'Start' ? active : standby,
  ];
  const fields = nestValue(path, value);
  const { apiVersion, kind, metadata } = object;
  const { namespace, name } = metadata;
  const task = {
    operation: 'Patch',
    object: { apiVersion, kind, ...fields, metadata: { ...fields.metadata, namespace, name } },
    selected: { by: SELECTED_BY, object },
  } as const;
  return [{ object, group: 'scaler', task, isNeeded: readField(object, path) !== value }];
}

/** Each call reads the syncers again, because a step changes them. */
function openOptions({ attempt, scope: { gitOps }, facts }: Session): ContestOptions {
  return {
    finder: createSyncerFinder(attempt, gitOps),
    gitOps,
    wasDeclared: recallDeclarations(facts.declarations),
  };
}

export const maySuspend = ({ isEmergency, attempt }: Session): boolean =>
  isEmergency && attempt.action.workloads?.application !== undefined;

/** @returns why a syncer may still undo the step */
async function suspendContesting(fields: readonly Field[], session: Session): Promise<string[]> {
  const options = openOptions(session);
  const { notes, failures } = await suspendSyncers(
    await findContests(fields, options),
    options,
    session.attempt,
  );
  session.notes.push(...notes.filter((note) => !session.notes.includes(note)));
  return failures;
}

/** Suspends the syncers of which the cluster shows that they would undo the move. */
export async function suspendBeforeMove(site: Site, session: Session): Promise<string[]> {
  const { fields } = await readMovedFields(site, session.scope, session.attempt);
  return suspendContesting(fields, session);
}

const listFieldsOf = (changes: readonly Change[], site: Site): Field[] =>
  listWorkloadFields(site).filter((field) => changes.some(({ object }) => object === field.object));

/** Suspends the syncers that have undone some changes, although they should follow the switch or leave the fields alone. */
export const suspendUndoing = (changes: readonly Change[], site: Site, session: Session): Promise<string[]> =>
  suspendContesting(listFieldsOf(changes, site), session);

export async function findUndoing(
  changes: readonly Change[],
  site: Site,
  session: Session,
): Promise<Contest[]> {
  const contests = await findContests(listFieldsOf(changes, site), openOptions(session));
  return contests.filter(({ syncer }) => isActive(syncer));
}

/** @returns whether the site has an active syncer, which may have changed something */
export async function askSyncers(site: Site, session: Session): Promise<boolean> {
  const { finder } = openOptions(session);
  const syncers = await finder.list(listWorkloadFields(site).map(({ object }) => object));
  const limitMs = RECONCILE_MS[session.isEmergency ? 'emergency' : 'planned'];
  const silent = await reconcileSyncers(syncers, { finder, limitMs }, session.attempt);
  const note = `not confirmed by a reconciliation of ${formatNames(silent)}`;
  if (silent.length > 0 && !session.notes.includes(note)) session.notes.push(note);
  return syncers.some(isActive);
}
