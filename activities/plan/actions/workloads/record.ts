/** The prior state of a Workloads action: what it took from its application, and each object before its first write. */
import {
  listDeclarations,
  type Declarations,
  type Inventory,
} from '../../../../api/plan/application/inventory.js';
import { applyLosses } from '../../../../api/plan/application/losses.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { isStopped } from '../../../../api/plan/effects/stops.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { applicationKeyOf, SCALED_OBJECT } from '../../../../api/plan/workloads.js';
import { keyOf } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound } from '../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import { isSameKey } from '../../objects/objects.js';
import type { PriorDocument, PriorProblem, PriorState } from '../../objects/prior.js';
import { forwardOwner, isUnsealedRun } from '../objects/object-action.js';
import { readPriorDocuments } from '../objects/object-capture.js';
import { SELECTED_BY } from './changes.js';
import type { Change } from './changes.js';
import { findTarget, formatName, isOfType, isSameName } from './site.js';

/** What an action takes from its DRApplication, which it reads once. */
export interface ApplicationFacts {
  inventory?: Inventory | undefined;
  covered: string[];
  hasTraffic?: boolean | undefined;
  /** What the last survey has found in Git for the action's site. */
  declarations?: Declarations | undefined;
}

export async function readApplication({
  action,
  scope,
  task,
  kube,
  planKube = kube,
  signal,
}: Attempt): Promise<ApplicationFacts> {
  const { application, operation } = action.workloads ?? {};
  if (application === undefined) return { covered: [] };
  const key = applicationKeyOf(task.run.namespace, renderString(application, scope));
  const found = await planKube.get<DRApplication>(key, { signal }).catch((error: unknown) => {
    if (isKindNotFound(error) || (isForbidden(error) && task.run.runMode === 'Emergency')) return undefined;
    throw error;
  });
  const { inventory, held = [] } = (operation === 'Start' ? found?.status : undefined) ?? {};
  return {
    inventory: inventory && {
      ...inventory,
      ...applyLosses(inventory, task.run.runMode === 'Planned' ? held : []),
    },
    covered: (found?.spec.data ?? []).flatMap(({ covers }) => covers),
    hasTraffic: found?.spec.traffic?.length !== 0,
    declarations: listDeclarations(
      found?.status?.gaps,
      renderString(action.target?.kubeconfigSecretRef.name ?? '', scope),
    ),
  };
}

/** A document without an object has no undo. */
export const toAbsentDocument = (key: ObjectKey, more?: object): PriorDocument => {
  const { apiVersion, kind, namespace, name } = key;
  const intent: KubeObject = { apiVersion, kind, metadata: { namespace, name }, ...more };
  return { key, operation: 'Patch', object: null, intent, selectedBy: SELECTED_BY };
};

export const buildFactsDocument = (facts: ApplicationFacts, { task }: Attempt): PriorDocument =>
  toAbsentDocument(applicationKeyOf(task.run.namespace, task.name), { facts });

export const findRecordedFacts = ({ documents: [first] }: PriorState): ApplicationFacts | undefined =>
  first?.intent.facts as ApplicationFacts | undefined;

export const buildMissingDocuments = (keys: readonly ObjectKey[]): PriorDocument[] =>
  keys.map((key) => ({ ...toAbsentDocument(key), isMissing: true }));

export async function buildDocuments(changes: readonly Change[], attempt: Attempt): Promise<PriorDocument[]> {
  const documents = await readPriorDocuments(
    changes.map(({ task }) => task),
    attempt,
  );
  return documents.map((document, index) => {
    const { isOnDemand, isNeeded, task } = changes[index] ?? {};
    return isOnDemand === true && isNeeded === false && task?.selected?.replicas === 0
      ? { ...document, startsOnDemand: true }
      : document;
  });
}

/** A custom rollback records nothing. */
export function loadRecord(attempt: Attempt): ReturnType<Attempt['priors']['find']> {
  const { task, priors } = attempt;
  return task.direction === 'undo' || task.prior === undefined
    ? Promise.resolve({ ok: true, state: undefined })
    : priors.find(forwardOwner(attempt), task.prior, { byDigest: isUnsealedRun(attempt) });
}

/** What the undo of a Stop starts again: the objects that ran before any of its attempts, and what their autoscalers start. */
export async function listStopped(changes: readonly Change[], attempt: Attempt): Promise<ObjectKey[]> {
  const record = await loadRecord(attempt);
  const documents = record.ok ? record.state?.documents : undefined;
  const stopped =
    documents?.flatMap(({ object, part }) =>
      object === null || isStopped({ ...object, ...part?.value }) ? [] : object,
    ) ?? changes.flatMap(({ object, isNeeded }) => (isNeeded ? object : []));
  const targets = stopped.filter((object) => isOfType(object, SCALED_OBJECT)).map(findTarget);
  const scaled = changes.flatMap(({ object }) =>
    targets.some((one) => isSameName(one, object)) ? object : [],
  );
  return [...new Map([...stopped, ...scaled].map((object) => [formatName(object), keyOf(object)])).values()];
}

/** Adds the objects that have appeared since the capture. It must succeed before they are written. */
export async function extendRecord(
  changes: readonly Change[],
  attempt: Attempt,
): Promise<PriorProblem | undefined> {
  const listUnrecorded = (state: PriorState | undefined): Change[] =>
    changes.filter(
      ({ object }) =>
        state?.documents.some(
          (one) => one.object?.metadata.uid === object.metadata.uid && isSameKey(one.key, keyOf(object)),
        ) === false,
    );
  const before = await loadRecord(attempt);
  if (!before.ok) return before;
  const added = await buildDocuments(listUnrecorded(before.state), attempt);
  const { prior } = attempt.task;
  if (added.length === 0 || prior === undefined) return undefined;
  const entries = added.map((found) => ({ key: found.key, object: null, found }));
  await attempt.priors.addAfter(forwardOwner(attempt), prior, entries, { isIntent: true });
  const after = await loadRecord(attempt);
  if (!after.ok) return after;
  const message = `the prior state of ${added.length} more objects does not fit; split the namespaces over several actions`;
  return listUnrecorded(after.state).length === 0
    ? undefined
    : { ok: false, reason: 'PriorStateTooLarge', message };
}
