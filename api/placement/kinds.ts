/** Descriptors of Ramen's hub CRDs (P1.1, P1.2). */
import { ANNOTATIONS } from '../core/group.js';
import type { Access, KindDescriptor, PrinterColumn } from '../core/kind-descriptor.js';
import { PLACEMENT_KIND_NAMES } from './kind-names.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_GROUP, RECORDED_ANNOTATIONS } from './names.js';
import { drClusterSpecSchema, drClusterStatusSchema } from './schema/cluster.js';
import { maintenanceModeSpecSchema, maintenanceModeStatusSchema } from './schema/maintenance-mode.js';
import { drpcSpecSchema, drpcStatusSchema } from './schema/placement-control.js';
import { ramenPolicySpecSchema, ramenPolicyStatusSchema } from './schema/policy.js';
import { vrgSpecSchema, vrgStatusSchema } from './schema/replication-group.js';
import { DECISION_GUARDS } from './decision-guard.js';

const column = (name: string, jsonPath: string, description: string): PrinterColumn => ({
  name,
  type: 'string',
  jsonPath,
  description,
});
const wide = (...parts: Parameters<typeof column>): PrinterColumn => ({ ...column(...parts), priority: 1 });
const AGE: PrinterColumn = {
  ...column('Age', '.metadata.creationTimestamp', 'Time since creation'),
  type: 'date',
};
const VALIDATED = column(
  'Validated',
  '.status.conditions[?(@.type=="Validated")].status',
  'Whether the resource is valid and ready for use',
);
const CONFIGURED = column(
  'Configured',
  '.status.conditions[?(@.type=="Configured")].status',
  "Whether the cluster has been sent Ramen's current settings and Secrets",
);

const ACCESS: readonly Access[] = [
  { role: 'bridge', verbs: ['get', 'list', 'watch', 'patch'] },
  { role: 'bridge', part: 'status', verbs: ['patch'] },
  { role: 'worker', verbs: ['get', 'list'] },
  { role: 'operator', verbs: ['get', 'list', 'watch'] },
];
const SHARED = { group: RAMEN_GROUP, version: 'v1alpha1', foreign: { system: 'placement' }, selectable: [] };

export const PLACEMENT_KINDS = [
  {
    ...SHARED,
    ...PLACEMENT_KIND_NAMES.DRPlacementControl,
    description: 'Protects an application and its volumes, and moves them between two clusters.',
    spec: drpcSpecSchema,
    status: drpcStatusSchema,
    columns: [
      AGE,
      column('preferredCluster', '.spec.preferredCluster', 'Target of deploy and Relocate'),
      column('failoverCluster', '.spec.failoverCluster', 'Target of Failover'),
      column('desiredState', '.spec.action', 'Requested action'),
      column('currentState', '.status.phase', 'Current phase'),
      wide('progression', '.status.progression', 'Current step'),
      wide('start time', '.status.actionStartTime', 'Start time of the action'),
      wide('duration', '.status.actionDuration', 'Duration of the action'),
      wide('peer ready', '.status.conditions[1].status', 'Whether the peer can take over'),
      wide('stuck', '.status.conditions[?(@.type=="Stuck")].status', 'Whether it waits for a person'),
    ],
    reviewed: true,
    guards: DECISION_GUARDS,
    stamps: {
      guarded: [...RECORDED_ANNOTATIONS, ANNOTATIONS.workflow, PLACEMENT_ANNOTATIONS.requests],
      requests: [PLACEMENT_ANNOTATIONS.resolve, PLACEMENT_ANNOTATIONS.abandon],
    },
    access: [
      ...ACCESS,
      {
        role: 'bridge',
        verbs: ['delete'],
        why: 'A DRPlacementControl is deleted together with its Placement.',
      },
      { role: 'operator', verbs: ['patch', 'update', 'resolve', 'abandon'] },
    ],
  },
  {
    ...SHARED,
    ...PLACEMENT_KIND_NAMES.DRPolicy,
    description: 'A pair of clusters between which applications move.',
    spec: ramenPolicySpecSchema,
    status: ramenPolicyStatusSchema,
    columns: [AGE, VALIDATED],
    reviewed: false,
    access: ACCESS,
  },
  {
    ...SHARED,
    ...PLACEMENT_KIND_NAMES.DRCluster,
    description: 'A managed cluster that takes part in disaster recovery.',
    spec: drClusterSpecSchema,
    status: drClusterStatusSchema,
    columns: [AGE, VALIDATED, column('Phase', '.status.phase', 'Whether it is fenced'), CONFIGURED],
    reviewed: false,
    access: ACCESS,
  },
] as const satisfies readonly KindDescriptor[];

/**
 * The CRDs on managed clusters. The hub writes these resources inside ManifestWorks and reads them through views, so
 * the bridge does not reconcile them.
 */
export const MANAGED_KINDS: readonly KindDescriptor[] = [
  {
    ...SHARED,
    kind: 'VolumeReplicationGroup',
    plural: 'volumereplicationgroups',
    shortName: 'vrg',
    word: 'replication-group',
    words: 'replication-groups',
    scope: 'Namespaced',
    description:
      "The volumes of an application on a managed cluster. Drover writes the spec, and Ramen's cluster operator writes the status.",
    spec: vrgSpecSchema,
    status: vrgStatusSchema,
    columns: [
      column('desiredState', '.spec.replicationState', 'Replication state that the hub requests'),
      column('currentState', '.status.state', 'Current state of the volumes'),
    ],
    reviewed: false,
    access: [],
  },
  {
    ...SHARED,
    kind: 'MaintenanceMode',
    plural: 'maintenancemodes',
    word: 'maintenance-mode',
    words: 'maintenance-modes',
    scope: 'Cluster',
    description:
      'Prepares the storage of a managed cluster for a failover. Drover writes the spec, and the storage provider writes the status.',
    spec: maintenanceModeSpecSchema,
    status: maintenanceModeStatusSchema,
    columns: [AGE],
    reviewed: false,
    access: [],
  },
];
