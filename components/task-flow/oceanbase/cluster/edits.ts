import { isDeepStrictEqual } from 'node:util';
import type { EditRule, EditRules, ObjectOf, SpecOf } from 'drover/operator';
import { VOLUMES, type OBCluster, type OBZone } from '../kinds/cluster.js';
import { INHERITED } from '../relations.js';
import { sameRule, UNUSED_FIELD } from '../rules.js';
import type { ZoneDifferences } from './differences.js';

export type ClusterUser = keyof SpecOf<typeof OBCluster>['userSecrets'];

export interface EditFacts {
  zones: ZoneDifferences;
  /** The inherited annotations that a zone does not have. */
  otherAnnotations: string[];
  /** Whether the database accepts the password of each user, where that is known. */
  logins: Partial<Record<ClusterUser, boolean>>;
}

type Rule = EditRule<typeof OBCluster, EditFacts>;
type ZoneSpec = ObjectOf<typeof OBZone>['spec'];

/** Clients write an empty value or omit it as they like. */
const normalize = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0 ? undefined : value;

const NEW_ZONES = 'it applies to new zones only';

const inEveryZone = (read: (spec: ZoneSpec) => unknown): Rule => ({
  rule: 'atCreation',
  advice: NEW_ZONES,
  matches: ({ facts, item }) =>
    facts.zones.pairs
      .filter(({ wanted }) => item === undefined || item === wanted.topology.zone)
      .every(({ zone, wanted }) => isDeepStrictEqual(normalize(read(zone.spec)), normalize(read(wanted)))),
});

/** These also make the cluster unready (F7.8). */
const unsupported = (path: string): [string, Rule] => [
  path,
  {
    rule: 'atCreation',
    advice: 'revert it',
    matches: ({ facts }) => !facts.zones.unsupported.some((one) => one.startsWith(path)),
  },
];

const ZONE_TEMPLATE: Rule = {
  rule: 'atCreation',
  advice: 'revert it',
  // The rules of `spec.observer` and `spec.monitor` report a difference, whichever template it comes from.
  matches: () => true,
};

const userSecret = (user: ClusterUser, advice: string): [string, Rule] => [
  `spec.userSecrets.${user}`,
  { rule: 'atCreation', advice, clearsReady: true, matches: ({ facts }) => facts.logins[user] },
];
const RESET = 'the database denies its password; reset the status to bootstrapped to set it';

const storageClassPaths = (template: string): string[] =>
  VOLUMES.map((volume) => `${template}.storage.${volume}.storageClass`);

export const edits: EditRules<typeof OBCluster, EditFacts> = {
  ...sameRule('refused', 'spec.clusterName', 'spec.clusterId'),
  ...sameRule('applied', 'spec.parameters', 'spec.topology', 'spec.userSecrets.operator'),
  ...sameRule('applied', ...storageClassPaths('spec.observer')),
  ...Object.fromEntries([
    ...[
      'spec.observer.image',
      'spec.observer.resource',
      'spec.observer.storage',
      'spec.monitor',
      'spec.backupVolume',
    ].map(unsupported),
    userSecret('root', 'the database denies its password; set it with ALTER USER'),
    userSecret('monitor', RESET),
    userSecret('proxyro', RESET),
    ...INHERITED.map((name): [string, Rule] => [
      `metadata.annotations.${name}`,
      {
        rule: 'atCreation',
        advice: NEW_ZONES,
        matches: ({ facts }) => !facts.otherAnnotations.includes(name),
      },
    ]),
    ...(['nodeSelector', 'affinity', 'tolerations'] as const).map((field): [string, Rule] => [
      `spec.topology[zone].${field}`,
      inEveryZone(({ topology }) => topology[field]),
    ]),
  ]),
  'spec.serviceAccount': inEveryZone(({ serviceAccount }) => serviceAccount || 'default'),
  'spec.observer.podFields': inEveryZone(({ observerTemplate }) => observerTemplate.podFields),
  'spec.topology[zone].observer.podFields': { rule: 'atCreation', advice: NEW_ZONES },
  ...sameRule(ZONE_TEMPLATE, 'spec.topology[zone].observer', 'spec.topology[zone].monitor'),
  ...sameRule('applied', ...storageClassPaths('spec.topology[].observer')),
  'spec.scenario': UNUSED_FIELD,
  'metadata.annotations.pin-pod-ip': { rule: 'applied', at: 'the next loss of a Pod' },
};

const NEW_SERVERS = { rule: 'atCreation', advice: 'edit the OBCluster instead' } as const;

const CHILD_ANNOTATIONS = INHERITED.map((name) => `metadata.annotations.${name}`);
const CHILD_FIELDS = [
  'spec.clusterName',
  'spec.clusterId',
  'spec.backupVolume',
  'spec.serviceAccount',
  'spec.observerTemplate',
  'spec.monitorTemplate',
  ...CHILD_ANNOTATIONS,
];

export const ZONE_EDITS = {
  ...sameRule(NEW_SERVERS, ...CHILD_FIELDS, 'spec.topology'),
  ...sameRule(
    'applied',
    'spec.topology.zone',
    'spec.topology.replica',
    ...storageClassPaths('spec.observerTemplate'),
  ),
};

export const SERVER_EDITS = {
  ...sameRule(NEW_SERVERS, ...CHILD_FIELDS),
  ...sameRule(
    NEW_SERVERS,
    'spec.zone',
    'spec.nodeSelector',
    'spec.affinity',
    'spec.tolerations',
    'spec.k8sCluster',
  ),
  'metadata.annotations.deletion-priority': { rule: 'applied', at: 'the next scale-in' },
} as const;
