/**
 * The steps of a migration, each identified by a write that an API server receives. A read-only step is identified by
 * the write that it waits for.
 */
import type { Write } from '../tripwire.js';

/** The resources that the steps write. */
export const RESOURCES = [
  'managedclusters',
  'manifestworks/status',
  'managedserviceaccounts',
  'clusterrolebindings',
  'managedclustermigrations/status',
];

/** The migration under test: one cluster reaches the target, and the other is rolled back. */
export interface Journey {
  name: string;
  good: string;
  bad: string;
}

type Test = (write: Write, journey: Journey) => boolean;

const is =
  (server: string, operation: string, kind: string, of: keyof Journey): Test =>
  (write, journey) =>
    write.server === server &&
    write.operation === operation &&
    write.object.kind === kind &&
    write.object.metadata.name.includes(journey[of]);
const marks =
  (server: string, of: keyof Journey, rank: number): Test =>
  (write, journey) =>
    is(server, 'UPDATE', 'ManagedCluster', of)(write, journey) &&
    !write.isStatus &&
    write.object.metadata.annotations?.['dr.bkbcs.tencent.com/migration']?.endsWith(`/${rank}`) === true;
const shows =
  (phase: string): Test =>
  (write, journey) =>
    is('global', 'UPDATE', 'ManagedClusterMigration', 'name')(write, journey) &&
    write.object.status?.phase === phase;
/** Matches the klusterlet's status report on a ManifestWork that references no other hub. */
const applies =
  (server: string, of: keyof Journey): Test =>
  (write, journey) =>
    is(server, 'UPDATE', 'ManifestWork', of)(write, journey) &&
    write.isStatus &&
    !JSON.stringify(write.object.spec).includes('bootstrap-hub-b');

export const STEPS: Record<string, Test> = {
  claim: marks('hub-a', 'good', 1),
  account: is('global', 'CREATE', 'ManagedServiceAccount', 'name'),
  rights: is('hub-b', 'CREATE', 'ClusterRoleBinding', 'name'),
  annotate: marks('hub-a', 'good', 2),
  collect: shows('Deploying'),
  apply: is('hub-b', 'CREATE', 'ManagedCluster', 'good'),
  flip: marks('hub-a', 'good', 4),
  proven: applies('hub-b', 'good'),
  secure: marks('hub-b', 'good', 7),
  restore: marks('hub-a', 'bad', 5),
  refuse: marks('hub-b', 'bad', 6),
  revoke: is('global', 'DELETE', 'ManagedServiceAccount', 'name'),
  back: applies('hub-a', 'bad'),
  'remove-copy': is('hub-b', 'DELETE', 'ManagedCluster', 'bad'),
  withdraw: is('hub-b', 'DELETE', 'ClusterRoleBinding', 'name'),
  delete: is('hub-a', 'DELETE', 'ManagedCluster', 'good'),
  end: shows('Failed'),
};
