/** The fields of a DRPlacementControl (P1.2). */
import { z } from 'zod';
import { conditionsSchema, PRESERVE, time } from '../../core/schema.js';
import { DRPC_PHASES } from '../names.js';
import { immutable, reference, selector, text, texts } from './common.js';
import { kubeObjectProtection, lastGroupSync, pvcgroups } from './replication-group.js';

export const controlSpecSchema = z
  .object({
    placementRef: reference('The Placement of the application, in the same namespace. Immutable.').meta(
      immutable('placementRef'),
    ),
    drPolicyRef: reference('The DRPolicy that names both clusters. Immutable.').meta(
      immutable('drPolicyRef'),
    ),
    pvcSelector: selector('The PersistentVolumeClaims to protect. Immutable.').meta(immutable('pvcSelector')),
    preferredCluster: text('Where the application is deployed first, and where Relocate moves it.'),
    failoverCluster: text('Where Failover moves the application.'),
    action: z
      .enum(['Failover', 'Relocate'])
      .optional()
      .describe(
        'Failover starts the application from the last synced copy. Relocate stops it, syncs, and loses nothing. Absent: deploy.',
      ),
    dryRun: z
      .boolean()
      .optional()
      .describe('With Failover: start a test copy while the application keeps running at home.'),
    protectedNamespaces: texts('Namespaces of a discovered application. Only in ramenOpsNamespace.'),
    kubeObjectProtection: kubeObjectProtection.optional(),
    volSyncSpec: z.looseObject({}).meta(PRESERVE).optional().describe('Not read: VolSync is not supported.'),
    retainNamespaceSCCAcrossPeers: z.boolean().optional().describe('Not read.'),
  })
  .describe('What is protected, and where it is to run.');

const resourceMeta = z
  .object({
    kind: z.string().describe('VolumeReplicationGroup.'),
    name: z.string().describe('Its name.'),
    namespace: z.string().describe('Its namespace on the managed cluster.'),
    generation: z.int().describe('Its generation.'),
    resourceVersion: text('Not written.'),
    protectedpvcs: texts('The claims that it protects.'),
    pvcgroups,
  })
  .describe('Which object the conditions are of.');

export const controlStatusSchema = z
  .object({
    phase: text(`${DRPC_PHASES.join(', ')}.`),
    progression: text('The step within the phase; Completed at rest.'),
    observedGeneration: z.int().optional().describe('The newest generation that was accepted or refused.'),
    actionStartTime: time('When the last action began.'),
    actionDuration: text('How long it took, once it is over.'),
    preferredDecision: z
      .object({ clusterName: text('The cluster.'), clusterNamespace: text('Its namespace on the hub.') })
      .optional()
      .describe('Where the application was first deployed. It does not follow the application.'),
    conditions: conditionsSchema
      .optional()
      .describe('Available, PeerReady, Protected, Stuck and Progressing, in this order.'),
    resourceConditions: z
      .object({ resourceMeta: resourceMeta.optional(), conditions: conditionsSchema.optional() })
      .optional()
      .describe('What the VolumeReplicationGroup of the home cluster reports.'),
    lastUpdateTime: time('When the workflow last reported.'),
    ...lastGroupSync,
    lastKubeObjectProtectionTime: time('When Kubernetes objects were last captured.'),
  })
  .describe('Where the application runs, and how well it is protected.');
