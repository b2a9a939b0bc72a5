/** Applications on two sites, as their surveys and moves leave them. */
import { API_VERSION, LABELS } from '../../core/group.js';
import type { DRApplication, DRApplicationStatus } from '../application/schema.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../types.js';
import { at, sampleAction, sampleCondition, sampleExecution, sampleStage } from './sample-runs.js';

const SILENCE = 'site-a does not answer: no response within 3s';

/** @param surveyed seconds from the start of the samples */
export function sampleApplication(
  name: string,
  status: DRApplicationStatus = {},
  surveyed = 240,
): DRApplication {
  const namespace = `${name}-dr`;
  const workload = { namespace: name, apiVersion: 'apps/v1', kind: 'Deployment', ready: true, images: [] };
  return {
    apiVersion: API_VERSION,
    kind: 'DRApplication',
    metadata: { name, namespace, uid: `uid-${namespace}`, generation: 1, creationTimestamp: at(-86_400) },
    spec: {
      namespaces: [name],
      sites: ['site-a', 'site-b'],
      approvers: { groups: ['on-duty'] },
      objectives: { rto: '10m', rpo: '1m' },
      data: [{ name: 'db', covers: ['StatefulSet/db'] }],
    },
    status: {
      activeSite: 'site-a',
      surveyedAt: at(surveyed),
      sites: [
        { name: 'site-a', state: 'Running', since: at(-86_400), server: 'https://a.example.com:6443' },
        { name: 'site-b', state: 'Stopped', since: at(-86_400), server: 'https://b.example.com:6443' },
      ],
      data: { site: 'site-b', lastSync: at(surveyed - 4 * name.length), entries: [] },
      inventory: {
        site: 'site-a',
        takenAt: at(-3600),
        workloads: [{ ...workload, name: 'web', replicas: 3 }],
        cronJobs: [{ namespace: name, name: 'report', suspended: false }],
        autoscalers: [],
        claims: [],
        entryPoints: [],
      },
      conditions: [
        sampleCondition('Ready', 'True', 'ChecksPassed', '1 workload can move from site-a to site-b'),
      ],
      ...status,
    },
  };
}

/** What a survey records while site-a is lost. */
export const whileSilent = (...gaps: NonNullable<DRApplicationStatus['gaps']>): DRApplicationStatus => ({
  sites: [
    { name: 'site-a', state: 'Silent', since: at(210), server: 'https://a.example.com:6443' },
    { name: 'site-b', state: 'Stopped', since: at(-86_400), server: 'https://b.example.com:6443' },
  ],
  gaps: [{ reason: 'SiteUnreachable', subject: 'site-a', site: 'site-a', message: SILENCE }, ...gaps],
  conditions: [sampleCondition('Ready', 'False', 'SiteUnreachable', SILENCE)],
});

/** An Emergency move to site-b that has left out the stop of site-a, followed by these stages. */
export function sampleMove(
  { metadata: { name, namespace } }: DRApplication,
  status: DRPlanExecutionStatus,
): DRPlanExecution {
  const unreachable = {
    kind: 'Cluster',
    name: 'a.example.com:6443',
    secret: 'site-a',
    since: at(251),
    cause: 'no response',
  } as const;
  const tolerated = { phase: 'Skipped', reason: 'ToleratedInEmergency' } as const;
  const stop = sampleStage(
    'stop',
    [
      sampleAction('stop-workloads', 251, 254, {
        ...tolerated,
        type: 'Workloads',
        unreachable,
        message: 'the cluster does not answer',
      }),
    ],
    tolerated,
  );
  Object.assign(stop.workflowExecutions![0]!, tolerated);
  const run = sampleExecution(
    {
      ...status,
      startTime: at(250),
      temporal: { workflowId: name },
      stageStatuses: [stop, ...(status.stageStatuses ?? [])],
    },
    { planRef: `${name}-to-site-b`, runMode: 'Emergency', reason: 'site-a has lost power' },
  );
  const labels = { [LABELS.plan]: run.spec.planRef };
  return {
    ...run,
    metadata: {
      ...run.metadata,
      name: `${name}-to-site-b-k7d2m`,
      namespace,
      uid: `uid-move-${name}`,
      creationTimestamp: at(250),
      labels,
    },
  };
}
