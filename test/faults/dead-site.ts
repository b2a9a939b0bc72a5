/**
 * Lets the target of one action die, brings it back and reverts the run (S3.69). What Drover reports is compared with
 * what the target itself holds.
 */
import type { IncomingMessage } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { startRelay } from '../../local/network/relay.js';
import type { RelayFault, Upstream } from '../../local/network/relay.js';
import { poll } from '../support/poll.js';
import { startRecorder } from '../support/recorder.js';
import { startStandInPod } from '../support/stand-in-pod.js';
import { unique } from '../support/unique.js';
import { DR_API } from './oracle.js';
import { createUnderFaults, retryUnderFaults } from './retry.js';

export interface DeadSiteSetup {
  kube: KubeClient;
  namespace: string;
  /** Its objects are in the namespace `default`. */
  site: { kube: KubeClient; upstream: Upstream };
  /** Called once the run has been created. */
  disturb?: () => Promise<void>;
}

export interface DeadSiteCase {
  type: keyof typeof ACTIONS;
  fault: RelayFault;
  moment: 'before' | 'during';
  runMode: 'Emergency' | 'Planned';
}

const configMap = (id: string, name = id) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', labels: { id } },
});
const resource = (operation: string, manifest: object, more = {}) => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(manifest), ...more },
});
const post = (url: string) => ({ type: 'HTTP', http: { url, method: 'POST', insecureSkipVerify: true } });
const command = (name: string, path: string) => ({
  type: 'Exec',
  exec: { pod: { namespace: 'default', name }, command: ['post', path] },
});
const callService = (name: string, path: string) => ({
  type: 'HTTP',
  http: { service: { namespace: 'default', name }, method: 'POST', path },
});
const data = { role: 'changed' };
const PASSWORD = 'canary-password';

export const hangingJob = (id: string) => ({
  type: 'Job',
  job: {
    namespace: 'default',
    readOnly: true,
    template: {
      metadata: { labels: { id } },
      spec: {
        template: {
          metadata: { annotations: { 'sim.drover.dev/hang': '' } },
          spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox' }] },
        },
      },
    },
  },
});

const CRON_JOB = { apiVersion: 'batch/v1', kind: 'CronJob' };
const yearlyJob = (namespace: string) => ({
  ...CRON_JOB,
  metadata: { namespace, name: 'report' },
  spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: hangingJob(namespace).job.template.spec } },
});

const ACTIONS = {
  Create: (id: string) => resource('Create', { ...configMap(id, `${id}-new`), data }),
  Apply: (id: string) => resource('Apply', { ...configMap(id), data }),
  Patch: (id: string) =>
    resource(
      'Patch',
      { ...configMap(id), metadata: { namespace: 'default' }, data },
      { selector: { matchLabels: { id } } },
    ),
  Delete: (id: string) => resource('Delete', configMap(id)),
  Workloads: (id: string) => ({ type: 'Workloads', workloads: { operation: 'Stop', namespaces: [id] } }),
  Job: hangingJob,
  Script: (id: string) => ({
    type: 'Job',
    secrets: { password: { secretKeyRef: { name: id, key: 'password' } } },
    job: {
      namespace: 'default',
      script: { image: 'busybox', source: 'true', env: { PASSWORD: '{{ .secrets.password }}' } },
    },
  }),
  Wait: (id: string) => ({
    type: 'Wait',
    wait: {
      for: { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default', name: id },
      condition: 'object.data.role == "never"',
    },
  }),
  HTTP: (_: string, url: string) => ({
    ...post(`${url}/do`),
    rollback: { name: 'undo', ...post(`${url}/undo`) },
  }),
  Exec: (id: string) => ({ ...command(id, '/do'), rollback: command(id, '/undo') }),
  Service: (id: string) => ({ ...callService(id, '/do'), rollback: callService(id, '/undo') }),
  Notify: (_: string, url: string) => ({
    type: 'Notify',
    notify: { type: 'Webhook', url: `${url}/do`, insecureSkipVerify: true, required: true },
  }),
};
export const DEAD_SITE_TYPES = Object.keys(ACTIONS) as DeadSiteCase['type'][];

const LIMITS = {
  // Without its emergency settings, the step would outlast the test.
  Emergency: { timeout: '1h', emergency: { timeout: '8s', retryLimit: 0, tolerateFailure: true } },
  Planned: { timeout: '8s', retryPolicy: { limit: 1, interval: '100ms' } },
};

/** @returns the violations */
export async function runDeadSiteCase(
  setup: DeadSiteSetup,
  { type, fault, moment, runMode }: DeadSiteCase,
): Promise<string[]> {
  const { kube, namespace, site } = setup;
  const id = unique('dead');
  const host = type === 'HTTP' || type === 'Notify' ? await startRecorder() : undefined;
  const inPod = type === 'Exec' || type === 'Service' ? await startRecorder() : undefined;
  const pod = inPod && (await startStandInPod(site.kube, { namespace: 'default', name: id }, inPod.url));
  const relay = await startRelay(host === undefined ? site.upstream : { server: host.url });
  const create = (kind: string, name: string, more: object) =>
    createUnderFaults(() => kube.create({ ...DR_API, kind, metadata: { name, namespace }, ...more }));
  const ended = async (name: string) =>
    (
      await poll(
        () =>
          retryUnderFaults(() =>
            kube.get<DRPlanExecution>({ ...DR_API, kind: 'DRPlanExecution', namespace, name }),
          ),
        ({ status }: DRPlanExecution) => status?.completionTime,
      )
    ).status;
  const readTarget = async () => {
    const recorder = host ?? inPod;
    if (recorder !== undefined) return recorder.of('/do').length > 0 && recorder.of('/undo').length === 0;
    if (type === 'Workloads')
      return (await site.kube.get({ ...CRON_JOB, namespace: id, name: 'report' })).spec;
    if (type === 'Script') {
      const jobs = await site.kube.list({ apiVersion: 'batch/v1', kind: 'Job' }, { namespace: 'default' });
      return jobs.items.map(({ metadata }) => metadata.name).filter((name) => name.startsWith(`${id}-`));
    }
    const kind = type === 'Job' ? { apiVersion: 'batch/v1', kind: 'Job' } : configMap(id);
    const { items } = await site.kube.list(kind, { namespace: 'default', labelSelector: `id=${id}` });
    return items.map((item) => [item.metadata.name, item.data]);
  };
  try {
    const action = {
      name: 'step',
      ...ACTIONS[type](id, relay.url),
      ...LIMITS[runMode],
      target: host ? undefined : { kubeconfigSecretRef: { name: id } },
    } as Action;
    await site.kube.create({ ...configMap(id), data: { role: 'original' } });
    if (type === 'Workloads')
      for (const object of [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: id } }, yearlyJob(id)])
        await site.kube.create(object);
    await create('Secret', id, {
      apiVersion: 'v1',
      stringData: { kubeconfig: relay.kubeconfig, password: PASSWORD },
    });
    await create('DRWorkflow', id, { spec: { actions: [action] } });
    await create('DRPlan', id, {
      spec: { stages: [{ name: 'only', workflows: [{ workflowRef: { name: id } }] }] },
    });
    const before = await readTarget();
    let hasDied = moment === 'before';
    const isEffect = ({ method, url, headers }: IncomingMessage) =>
      (hasDied =
        type === 'Wait'
          ? url.includes('watch=')
          : (method !== 'GET' || 'upgrade' in headers) && !url.includes('dryRun'));
    if (hasDied) relay.fail(fault);
    else relay.failAt(isEffect, fault);
    await create('DRPlanExecution', id, { spec: { planRef: id, operationType: 'Execute', runMode } });
    await setup.disturb?.();

    const status = await ended(id);
    const step = status.stageStatuses[0].workflowExecutions[0].actionStatuses[0];
    const hasEffect = !isDeepStrictEqual(await readTarget(), before);
    const admitsEffect = step.phase === 'Succeeded' || ['Done', 'Unknown'].includes(step.effect);
    // To a plain HTTP request, a status code is an answer.
    const answers =
      fault === 'slow' || (host !== undefined && ['401', '503', 'mid-response'].includes(fault));
    const violations = [
      !hasDied && 'the action never reached its target',
      runMode === 'Emergency' && status.phase !== 'Succeeded' && `the run is ${status.phase}`,
      hasEffect && !admitsEffect && 'the effect happened, and is denied',
      !hasEffect && step.phase === 'Succeeded' && 'it succeeded without an effect',
      !answers && step.unreachable?.name !== new URL(relay.url).host && 'the target is not named',
      type === 'Exec' && inPod.of('/do').length > 1 && 'the command ran twice',
      JSON.stringify(status).includes(PASSWORD) && 'the status has a secret',
      (type === 'Job' || (['Exec', 'Script'].includes(type) && step.phase !== 'Succeeded')) &&
        hasEffect &&
        !status.conditions.some((one) => one.type === 'StopUnconfirmed') &&
        'it runs on unreported',
    ];

    await relay.restore();
    if (admitsEffect && type !== 'Notify') {
      const spec = { planRef: id, operationType: 'Revert', revertExecutionRef: id };
      await create('DRPlanExecution', `${id}-r`, { spec });
      let revert = await ended(`${id}-r`);
      // No probe shows that the backend of a gateway is back.
      if (fault === '503' && revert.reason === 'TargetGivenUp') {
        await create('DRPlanExecution', `${id}-r2`, { spec: { ...spec, accept: revert.unaccepted } });
        revert = await ended(`${id}-r2`);
      }
      const isExact = revert.phase === 'Succeeded' && isDeepStrictEqual(await readTarget(), before);
      violations.push(
        !isExact &&
          `the revert is not exact: ${JSON.stringify(revert.stageStatuses[0].workflowExecutions[0].actionStatuses)}`,
      );
    }
    return violations
      .filter(Boolean)
      .map((violation) => `${type}, ${fault} ${moment}: ${violation}: ${JSON.stringify(step)}`);
  } finally {
    relay.close();
    await Promise.all([host?.close(), inPod?.close(), pod?.close()]);
  }
}
