/** Restores policies, workflows, plans, triggers and applications, and the state of plans and applications. */
import { API_VERSION, FIELD_MANAGER } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import type { ObjectMeta } from '../../api/core/schema.js';
import { findOwningApplication } from '../../api/plan/application/moves.js';
import type { DRPlan } from '../../api/plan/types.js';
import { keyOf, type KubeClient } from '../../kube/client.js';
import { describeKey, type KubeObject } from '../../kube/object.js';
import { listPages } from '../../kube/pages.js';
import {
  buildRestoredPlanStatus,
  hasNoHistory,
  isSuspendedByRestore,
  restoreManagerOf,
  stripServerFields,
  suspendIfTrigger,
  withNewUids,
  withoutRuns,
} from '../restorable.js';
import { restoreApplicationStatus } from '../application-status.js';
import type { Restorer } from './restorer.js';
import { DEFINITION_KINDS, type Survey } from './survey.js';

export const describeObject = ({ kind = '', metadata }: { kind?: string; metadata: ObjectMeta }): string =>
  describeKey({ ...metadata, kind });

/** By {@link describeObject}. */
export async function listObjects<T extends { metadata: ObjectMeta } = KubeObject>(
  kube: KubeClient,
  kinds: readonly string[],
): Promise<Map<string, T>> {
  const found = new Map<string, T>();
  for (const kind of kinds)
    for await (const { items } of listPages<T>(kube, { apiVersion: API_VERSION, kind }))
      for (const item of items) found.set(describeObject({ ...item, kind }), item);
  return found;
}

export interface DefinitionComparison {
  absent: KubeObject[];
  differing: KubeObject[];
  /** The plans that the journal lacks. */
  extra: string[];
}

export async function compareDefinitions(
  kube: KubeClient,
  { definitions }: Survey,
): Promise<DefinitionComparison> {
  const present = await listObjects(kube, Object.values(DEFINITION_KINDS));
  const specOf = (object: KubeObject): string =>
    canonicalJson({ ...(object.spec as object), suspend: false });
  const journaled = new Set(definitions.map(describeObject));
  return {
    extra: [...present.keys()].filter((name) => name.startsWith('DRPlan ') && !journaled.has(name)),
    absent: definitions.filter((one) => !present.has(describeObject(one))),
    differing: definitions.filter((one) => {
      const own = present.get(describeObject(one)) ?? one;
      // The spec of an owned plan or workflow follows that of its application.
      return specOf(own) !== specOf(one) && findOwningApplication(own) === undefined;
    }),
  };
}

/** @param options.replaces whether the journal's spec replaces a different one in this cluster */
export async function restoreDefinitions(
  restorer: Restorer,
  survey: Survey,
  { replaces }: { replaces: boolean },
): Promise<void> {
  const { absent, differing } = await compareDefinitions(restorer.kube, survey);
  for (const [plural, kind] of Object.entries(DEFINITION_KINDS)) {
    const select = (objects: KubeObject[]): KubeObject[] =>
      objects.filter((one) => one.kind === kind).map(suspendIfTrigger);
    await restorer.each(plural, select(absent), (one) => restorer.create(stripServerFields(one)));
    await restorer.each(plural, select(replaces ? differing : []), (one) =>
      restorer.kube.patch(keyOf(one), [{ op: 'add', path: '/spec', value: one.spec }], {
        kind: 'json',
        fieldManager: restoreManagerOf(one),
      }),
    );
  }
}

/**
 * The other site may have suspended or deleted a trigger that this one still has.
 *
 * @param activeSince triggers that were created here since then are this site's own
 */
export async function listTriggersToSuspend(
  kube: KubeClient,
  { definitions }: Survey,
  activeSince?: string,
): Promise<string[]> {
  const fires = ({ spec }: KubeObject): boolean => (spec as { suspend?: boolean }).suspend !== true;
  const wanted = new Set(
    definitions.filter((one) => fires(one) || isSuspendedByRestore(one)).map(describeObject),
  );
  return [...(await listObjects(kube, ['DRTrigger']))]
    .filter(([name, one]) => fires(one) && !wanted.has(name))
    .filter(
      ([, { metadata }]) => !(Date.parse(metadata.creationTimestamp ?? '') >= Date.parse(activeSince ?? '')),
    )
    .map(([name]) => name);
}

/** @param options.keepsSchedule otherwise the next time is forgotten, because the other site may have fired it */
export async function resetTriggers(
  restorer: Restorer,
  toSuspend: readonly string[],
  { keepsSchedule = false } = {},
): Promise<void> {
  const { kube } = restorer;
  const options = { kind: 'merge', fieldManager: FIELD_MANAGER } as const;
  await restorer.each('triggers', [...(await listObjects(kube, ['DRTrigger']))], async ([name, trigger]) => {
    if (toSuspend.includes(name)) await kube.patch(keyOf(trigger), { spec: { suspend: true } }, options);
    if (!keepsSchedule)
      await kube.patch(keyOf(trigger), { status: { nextTime: null } }, { ...options, subresource: 'status' });
  });
}

/** @param options.hasRunHere whether a plan keeps its state, so that only the UIDs in its history are updated */
export async function restorePlanStates(
  restorer: Restorer,
  { plans }: Pick<Survey, 'plans'>,
  { hasRunHere, now }: { hasRunHere: (status: DRPlan['status']) => boolean; now: string },
): Promise<void> {
  const { kube, uids } = restorer;
  const listed = await listObjects<DRPlan>(kube, ['DRPlan']);
  await restorer.each(
    'the state of plans',
    plans.filter(({ status }) => !hasNoHistory(status)),
    async (plan) => {
      const key = {
        apiVersion: API_VERSION,
        kind: 'DRPlan',
        namespace: plan.metadata.namespace,
        name: plan.metadata.name,
      };
      const current = listed.get(describeKey(key)) ?? (await kube.get<DRPlan>(key));
      // After a conflict, it is read again.
      listed.delete(describeKey(key));
      if (current === undefined) return;
      const status = hasRunHere(current.status)
        ? withNewUids(current.status, uids)
        : buildRestoredPlanStatus(withoutRuns(current.status), plan.status ?? {}, { uids, takenAt: now });
      if (canonicalJson(status) === canonicalJson(current.status ?? {})) return;
      const operations = [
        { op: 'replace', path: '/metadata/resourceVersion', value: current.metadata.resourceVersion },
        { op: 'add', path: '/status', value: status },
      ];
      await kube.patch(key, operations, { kind: 'json', subresource: 'status', fieldManager: FIELD_MANAGER });
    },
  );
}

/** Call it after {@link restorePlanStates}, because a move that no plan's history has counts as withdrawn. */
export const restoreApplicationStates = (restorer: Restorer, { definitions }: Survey): Promise<void> =>
  restorer.each(
    'the state of applications',
    definitions.filter(({ kind }) => kind === DEFINITION_KINDS.drapplications),
    (one) => restoreApplicationStatus(restorer.kube, one),
  );
