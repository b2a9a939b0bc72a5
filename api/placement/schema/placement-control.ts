/** Schema of a DRPlacementControl (P1.2). */
import { z } from 'zod';
import { conditionsSchema, PRESERVE, time } from '../../core/schema.js';
import { DRPC_PHASES } from '../names.js';
import {
  immutableFieldRule,
  objectReferenceField,
  labelSelectorField,
  optionalStringField,
  optionalStringListField,
} from './common.js';
import { kubeObjectProtectionSchema, lastGroupSyncFields, pvcGroupsSchema } from './replication-group.js';

export const drpcSpecSchema = z
  .object({
    placementRef: objectReferenceField(
      'The Placement of the application, in the same namespace. Immutable.',
    ).meta(immutableFieldRule('placementRef')),
    drPolicyRef: objectReferenceField('The DRPolicy that names both clusters. Immutable.').meta(
      immutableFieldRule('drPolicyRef'),
    ),
    pvcSelector: labelSelectorField('The PersistentVolumeClaims to protect. Immutable.').meta(
      immutableFieldRule('pvcSelector'),
    ),
    preferredCluster: optionalStringField(
      'Where the application is deployed first, and where Relocate moves it.',
    ),
    failoverCluster: optionalStringField('Where Failover moves the application.'),
    action: z
      .enum(['Failover', 'Relocate'])
      .optional()
      .describe(
        'Failover starts the application from the last synced copy. Relocate stops it and syncs first, so no data is lost. If unset, the application is deployed.',
      ),
    dryRun: z
      .boolean()
      .optional()
      .describe(
        'With Failover: start a test copy while the application keeps running on the primary cluster.',
      ),
    protectedNamespaces: optionalStringListField(
      'Namespaces of a discovered application. Only allowed in ramenOpsNamespace.',
    ),
    kubeObjectProtection: kubeObjectProtectionSchema.optional(),
    volSyncSpec: z
      .looseObject({})
      .meta(PRESERVE)
      .optional()
      .describe("Settings of VolSync. Its moverConfig is passed to both clusters' VolumeReplicationGroups."),
    retainNamespaceSCCAcrossPeers: z
      .boolean()
      .optional()
      .describe(
        "Copy the sa.scc annotations of the protected namespaces to the peer. Ramen's settings must allow it too.",
      ),
  })
  .describe('The application to protect, and where it should run.');

const resourceMeta = z
  .object({
    kind: z.string().describe('VolumeReplicationGroup.'),
    name: z.string().describe('Name of the object.'),
    namespace: z.string().describe('Namespace of the object on the managed cluster.'),
    generation: z.int().describe('Generation of the object.'),
    resourceVersion: optionalStringField('Never set.'),
    protectedpvcs: optionalStringListField('The protected PersistentVolumeClaims.'),
    pvcgroups: pvcGroupsSchema,
  })
  .describe('The object that the conditions belong to.');

export const drpcStatusSchema = z
  .object({
    phase: optionalStringField(`${DRPC_PHASES.join(', ')}.`),
    progression: optionalStringField('The step within the phase; Completed when idle.'),
    observedGeneration: z.int().optional().describe('The latest generation that was accepted or rejected.'),
    actionStartTime: time('When the last action started.'),
    actionDuration: optionalStringField('Duration of the last action, set when it finishes.'),
    preferredDecision: z
      .object({
        clusterName: optionalStringField('Name of the cluster.'),
        clusterNamespace: optionalStringField('Namespace of the cluster on the hub.'),
      })
      .optional()
      .describe('Where the application was first deployed. It is not updated when the application moves.'),
    conditions: conditionsSchema
      .optional()
      .describe('Available, PeerReady, Protected, Stuck and Progressing, in this order.'),
    resourceConditions: z
      .object({ resourceMeta: resourceMeta.optional(), conditions: conditionsSchema.optional() })
      .optional()
      .describe('Status of the VolumeReplicationGroup on the primary cluster.'),
    lastUpdateTime: time('When the workflow last reported.'),
    ...lastGroupSyncFields,
    lastKubeObjectProtectionTime: time('When Kubernetes objects were last captured.'),
  })
  .describe('Where the application runs, and how well it is protected.');
