/** Placement metrics (P10.6). The `ramen_…` metrics keep Ramen's names, which existing alerts and dashboards use. */
import type { Histogram, Registry } from 'prom-client';
import { parseDuration } from '../../api/core/duration.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { isMetro, schedulingIntervalMs } from '../../api/placement/policy.js';
import type { DRPlacementControl, DRPolicy } from '../../api/placement/types.js';
import { createHistogram } from '../../runtime/metrics/histogram.js';
import { createCallbackGauge } from '../core/callback-gauge.js';
import type { PlacementCaches } from './caches.js';

const OBJECT_LABELS = ['obj_type', 'obj_name', 'obj_namespace'] as const;
type Label = (typeof OBJECT_LABELS)[number] | 'policyname' | 'scheduling_interval' | 'state';

/** Without a schedule nothing syncs, and a sync delay divided by an interval of zero would always alert (P18.9). */
const hasSchedule = (policy: DRPolicy | undefined): boolean =>
  policy !== undefined && !isMetro(policy) && schedulingIntervalMs(policy) > 0;

const DRPC_GAUGES: readonly {
  name: string;
  help: string;
  labelNames: readonly Label[];
  value: (control: DRPlacementControl) => number;
}[] = [
  {
    name: 'ramen_last_sync_timestamp_seconds',
    help: 'When the volumes of an application were last synced; 0 if never.',
    labelNames: [...OBJECT_LABELS, 'policyname', 'scheduling_interval'],
    value: ({ status }) => Date.parse(status?.lastGroupSyncTime ?? '') / 1000 || 0,
  },
  {
    name: 'ramen_last_sync_duration_seconds',
    help: 'Duration of the last sync.',
    labelNames: [...OBJECT_LABELS, 'scheduling_interval'],
    value: ({ status }) => (parseDuration(status?.lastGroupSyncDuration ?? '') ?? 0) / 1000,
  },
  {
    name: 'ramen_last_sync_data_bytes',
    help: 'Bytes transferred by the last sync.',
    labelNames: [...OBJECT_LABELS, 'scheduling_interval'],
    value: ({ status }) => status?.lastGroupSyncBytes ?? 0,
  },
  {
    name: 'ramen_workload_protection_status',
    help: '1 while the Protected condition is True.',
    labelNames: OBJECT_LABELS,
    value: (control) => Number(findRamenCondition(control, 'Protected')?.status === 'True'),
  },
  {
    name: 'ramen_progression_state',
    help: '1 while a user must clean up the previous primary cluster.',
    labelNames: [...OBJECT_LABELS, 'state'],
    value: ({ status }) => Number(status?.progression === 'WaitOnUserToCleanUp'),
  },
];

/** Registers the metrics. Gauges are read from the caches on each scrape. */
export function createPlacementMetrics(
  registry: Registry,
  caches: Pick<PlacementCaches, 'clusters' | 'controls' | 'policies'>,
): { stepSeconds: Histogram<'action' | 'step'> } {
  const controls = (): DRPlacementControl[] => caches.controls.list();
  const labelsOf = (
    { metadata, spec }: DRPlacementControl,
    names: readonly Label[],
  ): Record<string, string> => {
    const policyname = spec.drPolicyRef.name ?? '';
    const all: Record<Label, string> = {
      obj_type: 'DRPlacementControl',
      obj_name: metadata.name,
      obj_namespace: metadata.namespace ?? '',
      policyname,
      scheduling_interval: caches.policies.get(undefined, policyname)?.spec.schedulingInterval ?? '',
      state: 'WaitOnUserToCleanUp',
    };
    return Object.fromEntries(names.map((name) => [name, all[name]]));
  };
  const syncing = (): DRPlacementControl[] =>
    controls().filter(({ spec }) => hasSchedule(caches.policies.get(undefined, spec.drPolicyRef.name ?? '')));
  for (const metric of DRPC_GAUGES) {
    const measured = metric.labelNames.includes('scheduling_interval') ? syncing : controls;
    createCallbackGauge(registry, metric).add(() =>
      measured().map((control) => [labelsOf(control, metric.labelNames), metric.value(control)]),
    );
  }
  createCallbackGauge(registry, {
    name: 'ramen_policy_schedule_interval_seconds',
    help: 'Interval between syncs for a policy.',
    labelNames: ['policyname'],
  }).add(() =>
    caches.policies
      .list()
      .filter(hasSchedule)
      .map((policy) => [{ policyname: policy.metadata.name }, schedulingIntervalMs(policy) / 1000]),
  );
  createCallbackGauge(registry, {
    name: 'ramen_invalid_cidrs_detected',
    help: "1 while a DRCluster's CIDRsValidated condition is False.",
    labelNames: ['obj_type', 'obj_name'],
  }).add(() =>
    caches.clusters
      .list()
      .map((cluster) => [
        { obj_type: 'DRCluster', obj_name: cluster.metadata.name },
        Number(findRamenCondition(cluster, 'CIDRsValidated')?.status === 'False'),
      ]),
  );
  createCallbackGauge(registry, {
    name: 'drover_placement_stuck',
    help: 'Placements whose Stuck condition is True, by reason.',
    labelNames: ['reason'],
  }).add(() =>
    controls().flatMap((control) => {
      const stuck = findRamenCondition(control, 'Stuck');
      return stuck?.status === 'True' ? [[{ reason: stuck.reason }, 1] as const] : [];
    }),
  );
  return {
    stepSeconds: createHistogram(registry, {
      name: 'drover_placement_step_seconds',
      help: 'Duration of a placement step, including waits.',
      labelNames: ['action', 'step'] as const,
      buckets: [0.1, 0.3, 1, 3, 10, 30, 100, 300, 1000, 3000],
    }),
  };
}
