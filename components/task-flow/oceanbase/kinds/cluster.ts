/** OBCluster and the kinds that make up a cluster. */
import { defineKind, z } from 'drover/operator';
import { API, column, passthroughObject, quantity, nameValueSchema, textField } from './shared.js';

const resource = z
  .object({ cpu: quantity('CPU.').optional(), memory: quantity('Memory.') })
  .describe('Compute resources of the container.');
const volume = z.object({
  storageClass: textField(
    'Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.',
  ).optional(),
  size: quantity('Size of the volume.'),
});
const template = z
  .object({
    image: textField('The OceanBase container image.'),
    resource,
    storage: z
      .object({
        dataStorage: volume.describe('Volume for data.'),
        redoLogStorage: volume.describe('Volume for the redo log.'),
        logStorage: volume.describe('Volume for log files.'),
      })
      .describe("The server's volumes."),
    podFields: passthroughObject('Additional fields, labels and annotations for new Pods.').optional(),
  })
  .describe('Template for each server.');
const monitor = z
  .object({ image: textField("The agent's container image."), resource })
  .describe('A monitoring sidecar for each new server.')
  .optional();

const identity = {
  clusterName: textField('The name of the cluster in the database; also the prefix of child object names.'),
  clusterId: z.int().min(0).default(0).describe('Numeric ID of the cluster.'),
};
const podOptions = {
  backupVolume: z
    .object({ volume: passthroughObject('A Pod volume.') })
    .describe('Backup volume, mounted in each new server.')
    .optional(),
  serviceAccount: textField('The ServiceAccount of the Pods.').default('default'),
};
const placement = {
  zone: textField('The name of the zone.'),
  nodeSelector: z.record(z.string(), z.string()).describe('Node selector, as in a Pod spec.').optional(),
  affinity: passthroughObject('Affinity, as in a Pod spec.').optional(),
  tolerations: z
    .array(passthroughObject('A toleration.'))
    .describe('Tolerations, as in a Pod spec.')
    .optional(),
  k8sCluster: textField('Not supported.').optional(),
};
const topology = z
  .object({
    ...placement,
    replica: z.int().min(1).max(200).describe('Number of servers in the zone.'),
    observer: template.optional(),
    monitor,
  })
  .describe('A zone.');
const image = textField('The image that is running.').default('');
const clusterName = column('ClusterName', '.spec.clusterName');

export const VOLUMES = ['dataStorage', 'redoLogStorage', 'logStorage'] as const;

export type ServerTemplate = z.infer<typeof template>;

export const OBCluster = defineKind({
  ...API,
  kind: 'OBCluster',
  description: 'An OceanBase cluster.',
  spec: z.object({
    ...identity,
    ...podOptions,
    observer: template,
    monitor,
    parameters: z.array(nameValueSchema).describe('Database parameters.').optional(),
    topology: z.array(topology).min(1).describe("The cluster's zones."),
    userSecrets: z
      .object({
        root: textField('Secret for root; you must create it.'),
        proxyro: textField('Secret for proxyro; created if missing.').optional(),
        monitor: textField('Secret for monitor; created if missing.').optional(),
        operator: textField('Secret for operator; created if missing.').optional(),
      })
      .describe('Names of Secrets with the key `password`, by user.'),
    scenario: textField('Accepted but ignored.').default('htap'),
  }),
  status: z.object({
    image,
    obzones: z
      .array(z.object({ zone: textField('Name of the OBZone.'), status: textField('Status of the OBZone.') }))
      .default([])
      .describe("The cluster's zones."),
    parameters: z.array(nameValueSchema).default([]).describe('The parameters that have an OBParameter.'),
  }),
  statuses: [
    'new',
    'bootstrapped',
    'running',
    'add obzone',
    'delete obzone',
    'modify obzone replica',
    'modify parameter',
    'rolling update observers',
    'failed',
  ],
  columns: [clusterName],
});

export const OBZone = defineKind({
  ...API,
  kind: 'OBZone',
  description: 'A zone of a cluster. Created by its OBCluster.',
  spec: z.object({
    ...identity,
    ...podOptions,
    topology,
    observerTemplate: template,
    monitorTemplate: monitor,
  }),
  status: z.object({
    image,
    observers: z
      .array(
        z.object({ server: textField('Address of the server.'), status: textField('Status of the server.') }),
      )
      .default([])
      .describe("The zone's servers."),
  }),
  statuses: [
    'new',
    'bootstrap ready',
    'running',
    'add observer',
    'delete observer',
    'rolling update servers',
    'deleting',
    'finalizer finished',
  ],
  columns: [clusterName, column('ZoneName', '.spec.topology.zone')],
});

export const OBServer = defineKind({
  ...API,
  kind: 'OBServer',
  description: 'A server with its Pod and volumes. Created by its OBZone.',
  spec: z.object({
    ...identity,
    ...podOptions,
    ...placement,
    observerTemplate: template,
    monitorTemplate: monitor,
  }),
  status: z.object({
    image,
    podPhase: textField("Phase of the server's Pod.").default(''),
    ready: z.boolean().default(false).describe("Whether the server's Pod is ready."),
    podIp: textField('Last known IP address of the Pod.').default(''),
    serviceIp: textField("IP address of the server's Service, if it has one.").optional(),
    cni: textField('The network plugin. With `calico` or `kube-ovn`, a new Pod can keep the IP.').optional(),
    nodeIp: textField('IP address of the node.').default(''),
    nodeName: textField('Name of the node.').optional(),
    obStatus: textField('Status of the server as reported by the database.').optional(),
  }),
  statuses: [
    'new',
    'bootstrap ready',
    'running',
    'annotate',
    'recover observer',
    'observer unrecoverable',
    'deleting',
    'finalizer finished',
  ],
  columns: [column('PodIP', '.status.podIp'), column('ZoneName', '.spec.zone')],
});

export const OBParameter = defineKind({
  ...API,
  kind: 'OBParameter',
  description: 'A database parameter that is kept at a given value. Created by its OBCluster.',
  spec: z.object({
    ...identity,
    tenantName: textField('Not supported.').optional(),
    tenantId: z.int().describe('Not supported.').optional(),
    parameter: nameValueSchema.describe('The parameter and its desired value.'),
  }),
  status: z.object({
    parameter: z
      .array(nameValueSchema.extend({ zone: textField('The zone.'), server: textField('The server.') }))
      .default([])
      .describe("The parameter's value on each server."),
  }),
  statuses: ['new', 'pending ob', 'matched', 'not match'],
  columns: [
    clusterName,
    column('Key', '.spec.parameter.name'),
    column('WantedValue', '.spec.parameter.value'),
  ],
});
