/** The fixed data of the pages for an incident: what the sample plan does, a Job's pod, and a revert that has stopped. */
import { API_VERSION } from '../../../api/core/group.js';
import {
  at,
  sampleAction,
  sampleCondition,
  sampleExecution,
  sampleStage,
} from '../../../api/plan/testing/sample-runs.js';

const post = (name: string, url: string, more = {}) => ({
  name,
  type: 'HTTP',
  http: { method: 'POST', url },
  ...more,
});
const scale = (name: string, replicas: number, more = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: `apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: web, namespace: shop }\nspec: { replicas: ${replicas} }\n`,
  },
  ...more,
});

const ACTIONS = {
  freeze: [
    post('stop-writes', 'https://db-0.example.com/read-only', {
      emergency: { timeout: '10s', tolerateFailure: true },
      rollback: { http: { method: 'DELETE', url: 'https://db-0.example.com/read-only' } },
    }),
    scale('drain-primary', 0, {
      when: 'runMode == "Planned"',
      target: { kubeconfigSecretRef: { name: 'site-a' } },
    }),
  ],
  database: [
    { name: 'wait-for-replica', type: 'Wait', wait: { duration: '90s' } },
    post('promote', 'https://{{ .params.endpoint }}.example.com/promote'),
  ],
  cache: [
    {
      name: 'warm-cache',
      type: 'Job',
      job: { namespace: 'shop', script: { image: 'curl:8', source: 'curl -fsS http://web/warm' } },
    },
  ],
  traffic: [scale('scale-up', 6), post('switch-dns', 'https://dns.example.com/shop')],
  verify: [{ name: 'checkout-works', type: 'HTTP', http: { url: 'https://shop.example.com/healthz' } }],
};

export const sampleWorkflows = (parameters: object[] = [{ name: 'endpoint', required: true }]) =>
  Object.entries(ACTIONS).map(([stage, actions]) => ({
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { namespace: 'shop', name: `shop-${stage}`, uid: `uid-${stage}`, generation: 1 },
    spec: { parameters: stage === 'database' ? parameters : [], actions },
  }));

export const SAMPLE_POD = {
  metadata: { namespace: 'shop', name: 'shop-x7k2p-warm-cache-7d9fk', uid: 'uid-pod', resourceVersion: '1' },
  status: { phase: 'Running', containerStatuses: [{ name: 'main', state: { running: {} } }] },
};

export const SAMPLE_JOB_LOG = 'warming 1200 products\nwarmed 400\nwarmed 800\n';

export function sampleStoppedRevert() {
  const message =
    'ConfigMap shop/site has since been changed by another client: data.active was "west" after the action and is "manual" now';
  const conflict = {
    object: 'ConfigMap shop/site',
    canOverwrite: true,
    fields: [{ field: 'data.active', prior: '"east"', written: '"west"', found: '"manual"' }],
  };
  const failed = {
    type: 'KubernetesResource',
    phase: 'Failed',
    reason: 'Conflict',
    message,
    outputs: { conflict },
  };
  return sampleExecution(
    {
      phase: 'Failed',
      reason: 'UndoFailed',
      message: `the undo of "record" failed: ${message}`,
      completionTime: at(104),
      stageStatuses: [sampleStage('only', [sampleAction('record', 101, 103, failed)])],
      conditions: [
        sampleCondition(
          'FullyReverted',
          'False',
          'NotFullyReverted',
          'not undone (stage/workflow/action): 0/0/0 (record)',
        ),
      ],
    },
    {
      planRef: 'search',
      operationType: 'Revert',
      revertExecutionRef: 'search-w8r2t',
      skipActions: ['announce'],
    },
  );
}
