/** The permissions that follow from an action's fields. Those for the objects that it writes are in write-needs.ts. */
import { isObject } from '../../../../api/core/json.js';
import { DRPC } from '../../../../api/placement/names.js';
import { managedClusterKey } from '../../../../api/placement/selection.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { listSecretVariables } from '../../../../api/plan/template/secret-uses.js';
import type { Action, ActionType } from '../../../../api/plan/types.js';
import { TERRAFORM_API } from '../../../../api/terraform/annotations.js';
import { renderJobNamespace } from '../../actions/job/job-template.js';
import { renderWaitSubject } from '../../actions/wait/wait.js';
import { coreObjects, optionalNeed, renderNamespace } from './need.js';
import type { Need, NeedContext } from './need.js';
import { ROLLOUT_KINDS } from '../../actions/wait/rollout-cause.js';
import { listWorkloadsNeeds } from './workloads-needs.js';

/** A WebSocket opens with a GET, and newer API servers also require `create` for it. */
const WEBSOCKET_VERBS = ['get', 'create'];

/** A new action type does not compile until it has an entry. */
const NEEDS: Record<ActionType, ((action: Action, context: NeedContext) => Need[]) | undefined> = {
  Exec: listExecNeeds,
  HTTP: listServiceNeeds,
  Job: listJobNeeds,
  Wait: listWaitNeeds,
  Failover: listPlacementNeeds,
  Relocate: listPlacementNeeds,
  Terraform: listWorkspaceNeeds,
  Workloads: listWorkloadsNeeds,
  KubernetesResource: undefined,
  Subscription: undefined,
  Localization: undefined,
  Globalization: undefined,
  HelmChart: undefined,
  Notify: undefined,
  Approval: undefined,
  Plan: undefined,
};

/**
 * The needs apply to the action's `target`, if it has one.
 *
 * @throws RenderError
 */
export const listActionNeeds = (action: Action, context: NeedContext): Need[] =>
  NEEDS[action.type as ActionType]?.(action, context) ?? [];

/**
 * Secrets are always read in the plan's namespace of the management cluster.
 *
 * @throws RenderError
 */
export function listSecretNeeds(
  { target, secrets, http, notify }: Partial<Action>,
  { scope, namespace }: NeedContext,
): Need[] {
  const keys = [
    ...Object.values(secrets ?? {}),
    ...(http?.headersFrom ?? []),
    ...(notify?.headersFrom ?? []),
    notify?.urlFrom,
  ];
  const credentials = [http?.tls, http?.auth?.basic, http?.auth?.oauth2, http?.auth?.awsSigV4];
  return [
    ...keys.map((source) => source?.secretKeyRef),
    ...credentials.map((source) => source?.secretRef),
    target?.kubeconfigSecretRef,
    notify?.signingSecretRef,
    notify?.pagerDuty?.routingKeySecretRef,
    notify?.email?.credentialsSecretRef,
  ]
    .filter((ref) => ref !== undefined)
    .map(({ name }) => ({ verbs: ['get'], on: coreObjects('Secret', namespace, renderString(name, scope)) }));
}

function listExecNeeds({ exec }: Action, context: NeedContext): Need[] {
  if (exec === undefined) return [];
  const { namespace, name, selector } = exec.pod;
  const on = coreObjects(
    'Pod',
    renderNamespace(namespace, context),
    name && renderString(name, context.scope),
  );
  return [
    { verbs: [selector === undefined ? 'get' : 'list'], on },
    { verbs: WEBSOCKET_VERBS, on, subresource: 'exec' },
  ];
}

function listServiceNeeds({ http }: Action, context: NeedContext): Need[] {
  if (http?.service === undefined) return [];
  const namespace = renderNamespace(http.service.namespace, context);
  const pods = coreObjects('Pod', namespace);
  return [
    { verbs: ['get'], on: coreObjects('Service', namespace, renderString(http.service.name, context.scope)) },
    { verbs: ['list'], on: { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', namespace } },
    { verbs: ['get'], on: pods },
    { verbs: WEBSOCKET_VERBS, on: pods, subresource: 'portforward' },
  ];
}

function listJobNeeds(action: Action, context: NeedContext): Need[] {
  const { job } = action;
  if (job === undefined) return [];
  const namespace = renderJobNamespace(job, context);
  const [on, pods] = [{ apiVersion: 'batch/v1', kind: 'Job', namespace }, coreObjects('Pod', namespace)];
  const needs: Need[] = [
    { verbs: ['create', 'get', 'list', 'watch', 'delete'], on },
    optionalNeed(['list', 'watch'], pods),
    { ...optionalNeed(['get'], pods), subresource: 'log' },
    optionalNeed(['list'], coreObjects('Event', namespace)),
  ];
  const hasSecret = listSecretVariables(action).length > 0;
  const hasTtl = [job, job.template, job.template?.spec].some(
    (part) => isObject(part) && part.ttlSecondsAfterFinished !== undefined,
  );
  if (hasSecret) needs.push({ verbs: ['create'], on: coreObjects('Secret', namespace) });
  // The TTL is set once the result has been read. A script with secrets always has one.
  if (hasSecret || hasTtl) needs.push(optionalNeed(['patch'], on));
  return needs;
}

function listWaitNeeds({ wait, target }: Action, context: NeedContext): Need[] {
  if (wait?.for === undefined) return [];
  const on = renderWaitSubject(wait.for, context.scope, context.namespace);
  // A wait for one object polls if it may not watch.
  const need = { verbs: wait.for.selector === undefined ? ['get'] : ['list', 'watch'], on };
  // Finding no objects proves something only if their namespace exists.
  const isNamespaced = target !== undefined && on.kind !== 'Namespace';
  // A failed rollout quotes its pods and Events.
  const diagnosed = wait.ready === true && ROLLOUT_KINDS.has(on.kind) ? ['Pod', 'Event'] : [];
  return [
    need,
    ...(isNamespaced ? [optionalNeed(['get'], coreObjects('Namespace', undefined, on.namespace))] : []),
    ...diagnosed.map((kind) => optionalNeed(['list'], coreObjects(kind, on.namespace))),
  ];
}

function listPlacementNeeds({ placement }: Action, context: NeedContext): Need[] {
  if (placement === undefined) return [];
  const { from, name = '', allNamespaces } = placement;
  const on = {
    ...DRPC,
    namespace: allNamespaces === true ? undefined : renderNamespace(placement.namespace, context),
  };
  if (from === undefined)
    return [{ verbs: ['get', 'patch'], on: { ...on, name: renderString(name, context.scope) } }];
  return [
    { verbs: ['get', 'list', 'patch'], on },
    optionalNeed(['get'], { ...managedClusterKey(from), name: undefined }),
  ];
}

/** The bridge creates the Terraform run. Only the preflight reads the workspace as the plan. */
function listWorkspaceNeeds({ terraform }: Action, { scope, namespace }: NeedContext): Need[] {
  const name = renderString(terraform?.workspaceRef.name ?? '', scope);
  return [optionalNeed(['get'], { apiVersion: TERRAFORM_API, kind: 'Workspace', namespace, name })];
}
