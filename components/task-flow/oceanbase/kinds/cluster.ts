/** A cluster, and the kinds that it is made of. */
import { defineKind, z } from 'drover/operator';
import { API, column, open, quantity, setting, text } from './shared.js';

const resource = z
  .object({ cpu: quantity('Processors.').optional(), memory: quantity('Memory.') })
  .describe('What the container gets.');
const volume = z.object({
  storageClass: text('Changing it replaces one server after the other.').optional(),
  size: quantity('Its size.'),
});
const template = z
  .object({
    image: text('The image of OceanBase.'),
    resource,
    storage: z
      .object({
        dataStorage: volume.describe('For data.'),
        redoLogStorage: volume.describe('For the redo log.'),
        logStorage: volume.describe('For log files.'),
      })
      .describe('Its volumes.'),
    podFields: open('Further fields of new Pods, their labels and annotations.').optional(),
  })
  .describe('What each server is made of.');
const monitor = z
  .object({ image: text('The image of the agent.'), resource })
  .describe('A monitoring agent beside each new server.')
  .optional();

const identity = {
  clusterName: text('The name of the cluster in the database; names of children begin with it.'),
  clusterId: z.int().min(0).default(0).describe('Its number.'),
};
const podOptions = {
  backupVolume: z
    .object({ volume: open('A volume of a Pod.') })
    .describe('Mounted in each new server.')
    .optional(),
  serviceAccount: text('The account of the Pods.').default('default'),
};
const placement = {
  zone: text('The name of the zone.'),
  nodeSelector: z.record(z.string(), z.string()).describe('As in a Pod.').optional(),
  affinity: open('As in a Pod.').optional(),
  tolerations: z.array(open('A toleration.')).describe('As in a Pod.').optional(),
  k8sCluster: text('Not supported.').optional(),
};
const topology = z
  .object({
    ...placement,
    replica: z.int().min(1).max(200).describe('How many servers it has.'),
    observer: template.optional(),
    monitor,
  })
  .describe('A zone.');
const image = text('The image that runs.').default('');
const clusterName = column('ClusterName', '.spec.clusterName');

export type Template = z.infer<typeof template>;

export const OBCluster = defineKind({
  ...API,
  kind: 'OBCluster',
  description: 'An OceanBase cluster.',
  spec: z.object({
    ...identity,
    ...podOptions,
    observer: template,
    monitor,
    parameters: z.array(setting).describe('Parameters of the database.').optional(),
    topology: z.array(topology).min(1).describe('Its zones.'),
    userSecrets: z
      .object({
        root: text('Of root; you create it.'),
        proxyro: text('Created if missing.').optional(),
        monitor: text('Created if missing.').optional(),
        operator: text('Created if missing.').optional(),
      })
      .describe('Secrets with the key `password`, by user.'),
    scenario: text('Accepted, without effect.').default('htap'),
  }),
  status: z.object({
    image,
    obzones: z
      .array(z.object({ zone: text('Its OBZone.'), status: text('Its status.') }))
      .default([])
      .describe('Its zones.'),
    parameters: z.array(setting).default([]).describe('The parameters that have an OBParameter.'),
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
  description: 'A zone of a cluster. Its OBCluster creates it.',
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
      .array(z.object({ server: text('Its address.'), status: text('Its status.') }))
      .default([])
      .describe('Its servers.'),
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
  description: 'A server with its Pod and volumes. Its OBZone creates it.',
  spec: z.object({
    ...identity,
    ...podOptions,
    ...placement,
    observerTemplate: template,
    monitorTemplate: monitor,
  }),
  status: z.object({
    image,
    podPhase: text('The phase of its Pod.').default(''),
    ready: z.boolean().default(false).describe('Whether its Pod is ready.'),
    podIp: text('The last address of its Pod.').default(''),
    serviceIp: text('The address of its Service, if it has one.').optional(),
    nodeIp: text('The address of its node.').default(''),
    nodeName: text('Its node.').optional(),
    obStatus: text('What the database says of it.').optional(),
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
  description: 'A parameter that is kept at a value. Its OBCluster creates it.',
  spec: z.object({
    ...identity,
    tenantName: text('Not supported.').optional(),
    tenantId: z.int().describe('Not supported.').optional(),
    parameter: setting.describe('What is wanted.'),
  }),
  status: z.object({
    parameter: z
      .array(setting.extend({ zone: text('The zone.'), server: text('The server.') }))
      .default([])
      .describe('Its value on each server.'),
  }),
  statuses: ['new', 'pending ob', 'matched', 'not match'],
  columns: [
    clusterName,
    column('Key', '.spec.parameter.name'),
    column('WantedValue', '.spec.parameter.value'),
  ],
});
