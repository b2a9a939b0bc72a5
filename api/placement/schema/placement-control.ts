/** The fields of a DRPlacementControl (P1.2). */
import { z } from 'zod';
import { conditionsSchema, PRESERVE, time } from '../../core/schema.js';
import { DRPC_PHASES } from '../names.js';
import { immutable, MAX_ITEMS, reference, selector, text, texts } from './common.js';

const kubeObjectProtection = z
  .object({
    captureInterval: text('Time between two captures, such as 5m.'),
    recipeRef: z
      .object({ name: text('Name of the Recipe.'), namespace: text('Its namespace.') })
      .optional()
      .describe('The Recipe that orders capture and recovery. It must exist on both clusters.'),
    recipeParameters: z
      .record(z.string(), z.array(z.string()).max(MAX_ITEMS))
      .optional()
      .describe('Parameters of the Recipe.'),
    kubeObjectSelector: selector('The objects to protect.').optional(),
  })
  .describe('How Kubernetes objects are protected. Passed to the managed clusters unchanged.');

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
    pvcgroups: z
      .array(
        z.object({ grouped: texts('Claims that are synced together.') }).describe('A consistency group.'),
      )
      .max(MAX_ITEMS)
      .optional()
      .describe('Its consistency groups.'),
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
    lastGroupSyncTime: time('The peer has all data that was written before this time.'),
    lastGroupSyncDuration: text('How long the last sync took.'),
    lastGroupSyncBytes: z.int().optional().describe('How many bytes it moved.'),
    lastKubeObjectProtectionTime: time('When Kubernetes objects were last captured.'),
  })
  .describe('Where the application runs, and how well it is protected.');
