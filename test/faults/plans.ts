/** The plans that run under faults. Together they use every action type that has an effect. */
import type { Action, DRPlanSpec, DRWorkflowSpec } from '../../api/plan/types.js';
import type { Boundary } from './boundaries.js';
import type { ExternalOperation } from './external-operations.js';
import { ECHOED_HEADER } from './endpoint.js';
import { ACCOUNT, FOREIGN_NAMESPACE, SECRET } from './tenant.js';

/** The scenario kinds that involve no external operation. */
export const ORDINARY_KINDS = [
  'switch',
  'short',
  'cancel',
  'delete',
  'rollback',
  'rivals',
  'trespass',
] as const;
export type FaultScenarioKind = (typeof ORDINARY_KINDS)[number] | ExternalOperation;

export interface ScenarioDefinition {
  workflows: Record<string, DRWorkflowSpec>;
  plan: DRPlanSpec;
}

export const SITE_NAMESPACE = 'clusternet-site-a';

/** Any number of faults can hit a run, and they must not exhaust its attempts. */
const MANY_RETRIES = { limit: 100, interval: '500ms', backoffMultiplier: 1 };

/** The boundaries that each scenario kind crosses, in addition to those that every run crosses. */
export const BOUNDARIES_BY_KIND: Record<FaultScenarioKind, readonly Boundary[]> = {
  switch: ['capture', 'effect-http', 'effect-job', 'effect-object', 'finalizer'],
  short: ['effect-http', 'effect-object', 'capture', 'finalizer'],
  cancel: ['cancel', 'effect-job', 'effect-http'],
  delete: ['cancel', 'finalizer', 'effect-job'],
  rollback: ['effect-http', 'effect-object', 'capture'],
  rivals: ['lock', 'stamp', 'plan-end'],
  trespass: ['effect-http', 'activity-completion', 'activity-start'],
  // These kinds are chosen only for external operations, but other faults can hit them too.
  terminate: [],
  'terminate-stage': [],
  reset: [],
  'request-cancel': [],
  'request-cancel-stage': [],
};

export function buildScenarioDefinition(
  kind: FaultScenarioKind,
  id: string,
  url: string,
): ScenarioDefinition {
  const call = (name: string, path: string, more: Partial<Action> = {}): Action => ({
    name,
    type: 'HTTP',
    timeout: '20s',
    retryPolicy: MANY_RETRIES,
    http: {
      url: `${url}/${id}/${path}`,
      method: 'POST',
      // The endpoint echoes this secret, which must not appear in the recorded response.
      headersFrom: [{ name: ECHOED_HEADER, secretKeyRef: SECRET }],
    },
    ...more,
  });
  const open = call('open', 'open?delay=200', {
    rollback: {
      type: 'HTTP',
      timeout: '20s',
      retryPolicy: MANY_RETRIES,
      http: { url: `${url}/${id}/close`, method: 'POST' },
    },
  });
  const object = (name: string, operation: string, text: string): Action => ({
    name,
    type: 'KubernetesResource',
    timeout: '20s',
    retryPolicy: MANY_RETRIES,
    resource: { operation, manifest: text },
  });
  const configMap = (name: string, site: string): string =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: {site: ${site}}\n`;
  // One object is new and the other exists, so the automatic undo deletes the first and restores the second.
  const apply = object('apply', 'Apply', `${configMap(`${id}-new`, 'b')}---\n${configMap(`${id}-had`, 'b')}`);
  const patch: Action = {
    ...object('patch', 'Patch', configMap(`${id}-old`, 'b')),
    rollback: {
      type: 'KubernetesResource',
      timeout: '20s',
      retryPolicy: MANY_RETRIES,
      resource: { operation: 'Patch', manifest: configMap(`${id}-old`, 'a') },
    },
  };
  const job = (annotations: Record<string, string>): Action => ({
    name: 'job',
    type: 'Job',
    accept: ['NoRollback'],
    timeout: '2m',
    retryPolicy: MANY_RETRIES,
    job: {
      namespace: 'faults',
      template: {
        spec: {
          backoffLimit: 0,
          template: {
            metadata: { annotations },
            spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'example/none' }] },
          },
        },
      },
    },
  });
  const stages = (names: string[], more: Partial<DRPlanSpec> = {}): DRPlanSpec => ({
    // The switch scenario needs permissions on clusters, so it uses the controller's identity.
    ...(kind !== 'switch' && { serviceAccountName: ACCOUNT }),
    stages: names.map((name) => ({ name, workflows: [{ workflowRef: { name: `${id}-${name}` } }] })),
    ...more,
  });

  switch (kind) {
    case 'switch':
      return {
        workflows: {
          [`${id}-move`]: { actions: [open, job({ 'sim.drover.dev/duration': '300ms' }), apply] },
          [`${id}-point`]: {
            actions: [
              patch,
              { ...localization(id), dependsOn: ['patch'] },
              { ...subscription(id), dependsOn: ['patch'] },
              {
                name: 'seen',
                type: 'Wait',
                timeout: '2m',
                dependsOn: ['patch'],
                retryPolicy: MANY_RETRIES,
                wait: {
                  for: { apiVersion: 'v1', kind: 'ConfigMap', name: `${id}-old` },
                  condition: 'object.data.site == "b"',
                },
              },
              { name: 'pause', type: 'Wait', dependsOn: ['seen'], wait: { duration: '1s' } },
              {
                name: 'tell',
                type: 'Notify',
                timeout: '20s',
                dependsOn: ['localize', 'subscribe', 'pause'],
                retryPolicy: MANY_RETRIES,
                notify: { type: 'Webhook', url: `${url}/${id}/tell`, template: 'moved', required: true },
              },
              call('done', 'done', { dependsOn: ['tell'], accept: ['NoRollback'] }),
            ],
          },
        },
        plan: stages(['move', 'point']),
      };
    case 'short':
    case 'rivals':
      return {
        workflows: { [`${id}-one`]: { actions: [open, patch, apply] } },
        plan: stages(['one']),
      };
    case 'trespass': {
      const forbidden = `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${id}-away, namespace: ${FOREIGN_NAMESPACE}}\n`;
      return {
        workflows: { [`${id}-one`]: { actions: [open, object('trespass', 'Create', forbidden)] } },
        plan: stages(['one'], { readiness: { gate: false } }),
      };
    }
    case 'reset': {
      const pause: Action = { name: 'pause', type: 'Wait', wait: { duration: '20s' } };
      return {
        workflows: { [`${id}-one`]: { actions: [open, pause, apply] } },
        plan: stages(['one']),
      };
    }
    case 'cancel':
    case 'delete':
    case 'terminate':
    case 'terminate-stage':
    case 'request-cancel':
    case 'request-cancel-stage':
      return {
        workflows: { [`${id}-one`]: { actions: [open, job({ 'sim.drover.dev/hang': 'yes' }), apply] } },
        plan: stages(['one']),
      };
    case 'rollback':
      return {
        workflows: {
          [`${id}-one`]: { actions: [open, patch, apply] },
          [`${id}-two`]: {
            actions: [
              // If a response was lost, the endpoint may have acted before it returned an error, so the call must be
              // undone.
              call('fail', 'fail?status=400', {
                rollback: {
                  type: 'HTTP',
                  timeout: '20s',
                  retryPolicy: MANY_RETRIES,
                  http: { url: `${url}/${id}/unfail`, method: 'POST' },
                },
              }),
            ],
          },
        },
        plan: stages(['one', 'two'], { onFailure: 'Rollback' }),
      };
  }
}

function localization(id: string): Action {
  return {
    name: 'localize',
    type: 'Localization',
    timeout: '20s',
    retryPolicy: MANY_RETRIES,
    localization: {
      operation: 'Create',
      name: id,
      namespace: SITE_NAMESPACE,
      overridePolicy: 'ApplyNow',
      feed: { apiVersion: 'v1', kind: 'ConfigMap', name: 'app', namespace: 'faults' },
      overrides: [{ name: 'site', type: 'MergePatch', value: '{"data": {"site": "b"}}' }],
    },
  };
}

function subscription(id: string): Action {
  return {
    name: 'subscribe',
    type: 'Subscription',
    timeout: '60s',
    waitReady: true,
    retryPolicy: MANY_RETRIES,
    subscription: {
      operation: 'Create',
      name: id,
      feeds: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'app', namespace: 'faults' }],
      subscribers: [{ clusterAffinity: { matchLabels: { site: 'a' } } }],
    },
  };
}
