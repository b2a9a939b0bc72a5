/** A Workloads action finds its objects when it runs, so it needs their kinds within its namespaces. */
import { API_VERSION } from '../../../../api/core/group.js';
import { DATABASE_TYPE, parseSyncerEntry } from '../../../../api/plan/gitops.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { Action } from '../../../../api/plan/types.js';
import {
  applicationKeyOf,
  CRON_JOB,
  DEPENDENCY_KINDS,
  ENTRY_POINT_TYPES,
  OBSERVED_TYPES,
  SCALABLE_TYPES,
  SWITCHED_TYPES,
} from '../../../../api/plan/workloads.js';
import { coreObjects, optionalNeed } from './need.js';
import type { Need, NeedContext } from './need.js';

/** A check of the action reports the permissions that its writes lack, so those are optional here. */
export function listWorkloadsNeeds({ workloads }: Action, { scope }: NeedContext): Need[] {
  if (workloads === undefined) return [];
  const inNamespaces = workloads.namespaces.flatMap((written): Need[] => {
    const namespace = renderString(written, scope);
    const optional = (verbs: string[], type: Need['on'], subresource?: string): Need => ({
      ...optionalNeed(verbs, { ...type, namespace }),
      subresource,
    });
    const listed = [...SCALABLE_TYPES, ...SWITCHED_TYPES, ...OBSERVED_TYPES];
    // An application is surveyed with the credentials of its plans.
    const surveyed =
      workloads.application === undefined
        ? []
        : [...ENTRY_POINT_TYPES, ...DEPENDENCY_KINDS.map((kind) => ({ apiVersion: 'v1', kind }))];
    return [
      optionalNeed(['get'], coreObjects('Namespace', undefined, namespace)),
      { verbs: ['list', 'watch'], on: coreObjects('Pod', namespace) },
      ...listed.map((type) => ({ verbs: ['list'], on: { ...type, namespace } })),
      ...SCALABLE_TYPES.flatMap((type) => [
        optional(['get', 'watch'], type),
        optional(['get', 'patch'], type, 'scale'),
      ]),
      ...SWITCHED_TYPES.map((type) => optional(['get', 'patch'], type)),
      optional(['patch'], CRON_JOB, 'status'),
      // A StatefulSet may keep its pods, or delete their claims.
      optional(['delete'], coreObjects('Pod')),
      optional(['patch'], { apiVersion: 'apps/v1', kind: 'StatefulSet' }),
      optional(['list', 'patch'], coreObjects('PersistentVolumeClaim')),
      // Readiness compares a start with the quotas.
      ...['ResourceQuota', 'LimitRange'].map((kind) => optional(['list'], coreObjects(kind))),
      ...surveyed.map((type) => ({ ...optional(['list'], type), listsSecrets: type.kind === 'Secret' })),
      ...(workloads.gitOps === undefined ? [] : [optional(['list'], DATABASE_TYPE)]),
    ];
  });
  // These may be outside the namespaces, so each is granted by its name.
  const { apiVersion = '', kind = '', namespace, name } = workloads.switch ?? {};
  const named = [
    ...(workloads.gitOps?.syncers ?? []).map(parseSyncerEntry),
    ...(name === undefined ? [] : [{ apiVersion, kind, namespace, name }]),
  ];
  return [...inNamespaces, ...named.map((on) => optionalNeed(['get', 'patch'], on))];
}

/** The application is in the plan's namespace of the management cluster, whatever the action's target is. */
export const listApplicationNeeds = ({ workloads }: Action, { scope, namespace }: NeedContext): Need[] =>
  workloads?.application === undefined
    ? []
    : [
        { verbs: ['get'], on: applicationKeyOf(namespace, renderString(workloads.application, scope)) },
        // Start reads from its own execution when the old site was stopped.
        optionalNeed(['get'], { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace }),
      ];
