/**
 * Encodes messages as CloudEvents and decodes them. {@link LAYOUTS} holds every difference between the protocols
 * (M9.3).
 */
import { z } from 'zod';
import { EVENT_PROTOCOLS, type EventProtocol } from './hub-link.js';
import {
  DEPENDENCY_KINDS,
  GLOBAL_HUB,
  type MessageHeader,
  type MigrationMessage,
  type StageOrder,
  type HubRole,
} from './messages.js';
import { BOOTSTRAP_NAMESPACE, bootstrapSecretName } from './names.js';
import { MAX_MIGRATION_CLUSTERS } from './validate.js';

/** The attributes of an event, and its `data` as parsed JSON. */
export type EventFields = Record<string, unknown>;

interface Layout {
  types: Record<HubRole | 'bundle' | 'report', string>;
  /** Places the migration ID and the stage in the attributes, the data or both. */
  identify(migrationId: string, stage: string | undefined): { attributes?: object; data?: object };
  /** The fields that an order carries in addition to those of every protocol. */
  orderFields(order: StageOrder): object;
  /** The attributes that a message carries in addition to those of every protocol. */
  attributes(message: MigrationMessage): object;
}

const CURRENT_TYPE = 'io.open-cluster-management.operator.multiclusterglobalhubs.managedclustermigration';
const DIRECTIONAL_TYPE = 'migration.open-cluster-management.io/managedclustermigration';

const currentTargetFields = ({ role, peer, account }: StageOrder): object =>
  role === 'target' ? { fromHub: peer, installNamespace: account?.namespace } : {};

/** Older agents take the time that they may wait in one stage from the data. */
const minutesIn = (waiting: string, { stage, time, expires = time }: StageOrder): number | undefined =>
  stage === waiting ? Math.ceil((expires - time) / 60_000) : undefined;

const LAYOUTS: Record<EventProtocol, Layout> = {
  current: {
    types: { source: CURRENT_TYPE, target: CURRENT_TYPE, bundle: CURRENT_TYPE, report: CURRENT_TYPE },
    identify: (migrationid, migrationstage) => ({ attributes: { migrationid, migrationstage } }),
    orderFields: currentTargetFields,
    attributes: () => ({}),
  },
  'v1.7': {
    types: {
      source: 'MigrationSourceHubCluster',
      target: 'MigrationTargetHubCluster',
      bundle: CURRENT_TYPE,
      report: CURRENT_TYPE,
    },
    // These agents write both places, and the latest patch releases read only the attributes.
    identify: (migrationId, stage) => ({
      attributes: { migrationid: migrationId, migrationstage: stage },
      data: { migrationId, stage },
    }),
    orderFields: (order) =>
      order.role === 'source'
        ? { rollbackingTimeoutMinutes: minutesIn('Rollbacking', order) }
        : { ...currentTargetFields(order), registeringTimeoutMinutes: minutesIn('Registering', order) },
    attributes: (message) => ({
      clustername: message.receiver,
      totalclusters: message.kind === 'bundle' ? String(message.total) : undefined,
    }),
  },
  seed: {
    types: {
      source: `${DIRECTIONAL_TYPE}.source`,
      target: `${DIRECTIONAL_TYPE}.target`,
      bundle: `${DIRECTIONAL_TYPE}.target`,
      report: DIRECTIONAL_TYPE,
    },
    identify: (migrationId, stage) => ({ data: { migrationId, stage } }),
    orderFields: (order) =>
      order.role === 'source'
        ? {}
        : {
            managedServiceAccountInstallNamespace: order.account?.namespace,
            registeringTimeoutMinutes: minutesIn('Registering', order),
          },
    attributes: ({ kind }) => (kind === 'report' ? { clustername: GLOBAL_HUB } : {}),
  },
};

/** Encodes a message as an event. The caller adds the event ID. */
export function encodeMigrationMessage(message: MigrationMessage, protocol: EventProtocol): EventFields {
  const layout = LAYOUTS[protocol];
  const { type, stage, attributes, data } = buildEventParts(message, layout);
  const identity = layout.identify(message.migrationId, stage);
  const event = {
    type,
    source: message.sender,
    subject: message.receiver,
    time: new Date(message.time),
    expirytime: message.expires === undefined ? undefined : new Date(message.expires),
    ...identity.attributes,
    ...layout.attributes(message),
    ...attributes,
    data: { ...identity.data, ...data },
  };
  return JSON.parse(JSON.stringify(event)) as EventFields;
}

function buildEventParts(
  message: MigrationMessage,
  layout: Layout,
): { type: string; stage: string | undefined; attributes?: object; data: object } {
  switch (message.kind) {
    case 'order': {
      const { role, stage, clusters, rollbackStage, account, run, dependencies } = message;
      const roleFields =
        role === 'source'
          ? sourceFields(message)
          : { managedServiceAccountName: account?.name, dependencies };
      return {
        type: layout.types[role],
        stage,
        attributes: { droverrun: run },
        data: { ...roleFields, ...layout.orderFields(message), managedClusters: clusters, rollbackStage },
      };
    }
    case 'bundle': {
      const migrationClusterResources = message.clusters.map(({ name, objects }) => ({
        clusterName: name,
        resourceList: objects,
      }));
      return {
        type: layout.types.bundle,
        stage: 'Deploying',
        data: { totalClusters: message.total, migrationClusterResources },
      };
    }
    case 'report':
      return {
        type: layout.types.report,
        stage: message.stage,
        attributes: { extversion: `1.${message.time}` },
        data: message.findings,
      };
  }
}

/** The order also names the bootstrap Secret in the stages that delete it. */
function sourceFields({ peer = '', placement, stage, kubeconfig }: StageOrder): object {
  const secret = {
    metadata: { namespace: BOOTSTRAP_NAMESPACE, name: bootstrapSecretName(peer) },
    data: kubeconfig && { kubeconfig },
  };
  return {
    toHub: peer,
    placementName: placement,
    bootstrapSecret: ['Initializing', 'Rollbacking', 'Cleaning'].includes(stage) ? secret : undefined,
  };
}

/** Go serializes an absent value as null or as an empty string. */
const emptyAsOptional = <T extends z.ZodType>(type: T): z.ZodType<z.infer<T> | undefined> =>
  z.preprocess((value) => (value === null || value === '' ? undefined : value), type.optional());
const name = z.string().regex(/^[a-z0-9][-a-z0-9.]{0,252}$/);
/** Whether a key of `clusterErrors` can name a cluster. */
export const isClusterName = (key: string): boolean => name.safeParse(key).success;
const names = emptyAsOptional(z.array(name).max(MAX_MIGRATION_CLUSTERS));
const stage = emptyAsOptional(
  z.enum(['Validating', 'Initializing', 'Deploying', 'Registering', 'Rollbacking', 'Cleaning']),
);
const timestamp = z.iso.datetime({ offset: true }).transform(Date.parse);
const objects = emptyAsOptional(z.array(z.record(z.string(), z.unknown())));
const dependencyList = emptyAsOptional(
  z.array(
    z.object({
      kind: z.enum(DEPENDENCY_KINDS),
      name,
      clusters: z.array(name).max(MAX_MIGRATION_CLUSTERS),
      hasProxy: z.boolean().optional(),
    }),
  ),
);

const findingsSchema = z.object({
  errMessage: emptyAsOptional(z.string()),
  managedClusters: names,
  clusterErrors: emptyAsOptional(z.record(z.string(), z.string())),
  dependencies: dependencyList,
  missing: dependencyList,
  failedClusters: names,
  failedClustersReported: emptyAsOptional(z.boolean()),
  resync: emptyAsOptional(z.boolean()),
});

const eventSchema = z.object({
  source: name,
  subject: emptyAsOptional(name),
  clustername: emptyAsOptional(name),
  time: timestamp,
  expirytime: emptyAsOptional(timestamp),
  migrationid: emptyAsOptional(name),
  migrationstage: stage,
  totalclusters: emptyAsOptional(z.coerce.number().int()),
  droverrun: emptyAsOptional(z.string().regex(/^[-a-z0-9]+\/\d+$/)),
  data: findingsSchema.extend({
    migrationId: emptyAsOptional(name),
    stage,
    rollbackStage: stage,
    toHub: emptyAsOptional(name),
    fromHub: emptyAsOptional(name),
    placementName: emptyAsOptional(name),
    bootstrapSecret: emptyAsOptional(
      z.object({ data: emptyAsOptional(z.object({ kubeconfig: emptyAsOptional(z.string()) })) }),
    ),
    managedServiceAccountName: emptyAsOptional(name),
    installNamespace: emptyAsOptional(name),
    managedServiceAccountInstallNamespace: emptyAsOptional(name),
    totalClusters: emptyAsOptional(z.int()),
    // The earliest Global Hub agents use the misspelled field name.
    migrationClusterResources: emptyAsOptional(
      z.array(z.object({ clusterName: name, resourceList: objects, resouceList: objects })),
    ),
  }),
});

/** Returns the protocol of an event type, or undefined for the many unrelated events on the same topics. */
export const protocolOfEventType = (type: unknown): EventProtocol | undefined =>
  EVENT_PROTOCOLS.find((protocol) => Object.values<unknown>(LAYOUTS[protocol].types).includes(type));

/** Decodes an untrusted event. Returns undefined if it does not contain a valid migration message. */
export function decodeMigrationEvent(fields: EventFields): MigrationMessage | undefined {
  const { data: event } = eventSchema.safeParse(fields);
  if (event === undefined || protocolOfEventType(fields.type) === undefined) return undefined;
  const {
    data,
    source: sender,
    migrationstage: atStage = data.stage,
    migrationid: migrationId = data.migrationId ?? '',
  } = event;
  const heading: MessageHeader = {
    sender,
    receiver: event.subject ?? event.clustername ?? '',
    migrationId,
    time: event.time,
    expires: event.expirytime,
  };
  if (data.resync === true) return { ...heading, kind: 'report', findings: { resync: true } };
  if (migrationId === '') return undefined;
  if (data.migrationClusterResources !== undefined) {
    const clusters = data.migrationClusterResources.map((one) => ({
      name: one.clusterName,
      objects: one.resourceList ?? one.resouceList ?? [],
    }));
    const total = data.totalClusters ?? event.totalclusters ?? clusters.length;
    return { ...heading, kind: 'bundle', total, clusters };
  }
  if (atStage === undefined) return undefined;
  if (sender !== GLOBAL_HUB)
    return { ...heading, kind: 'report', stage: atStage, findings: findingsSchema.parse(data) };
  const order = {
    ...heading,
    kind: 'order' as const,
    stage: atStage,
    clusters: data.managedClusters ?? [],
    run: event.droverrun,
    rollbackStage: data.rollbackStage,
  };
  if (data.toHub !== undefined)
    return {
      ...order,
      role: 'source',
      peer: data.toHub,
      placement: data.placementName,
      kubeconfig: data.bootstrapSecret?.data?.kubeconfig,
    };
  const account = {
    name: data.managedServiceAccountName ?? '',
    namespace: data.installNamespace ?? data.managedServiceAccountInstallNamespace,
  };
  return { ...order, role: 'target', peer: data.fromHub, account, dependencies: data.dependencies };
}
