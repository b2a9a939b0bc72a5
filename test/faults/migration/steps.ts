/**
 * The steps of a migration, each identified by a write that an API server receives. A read-only step is identified by
 * the write that it waits for.
 */
import type { InterceptedWrite } from '../write-interceptor.js';

/** The resources that the steps write. */
export const STEP_RESOURCES = [
  'managedclusters',
  'manifestworks/status',
  'managedserviceaccounts',
  'clusterrolebindings',
  'managedclustermigrations/status',
];

/** The migration under test: one cluster reaches the target, and the other is rolled back. */
export interface MigrationScenario {
  name: string;
  good: string;
  bad: string;
}

type WriteMatcher = (write: InterceptedWrite, scenario: MigrationScenario) => boolean;

const is =
  (server: string, operation: string, kind: string, of: keyof MigrationScenario): WriteMatcher =>
  (write, scenario) =>
    write.server === server &&
    write.operation === operation &&
    write.object.kind === kind &&
    write.object.metadata.name.includes(scenario[of]);
const marks =
  (server: string, of: keyof MigrationScenario, rank: number): WriteMatcher =>
  (write, scenario) =>
    is(server, 'UPDATE', 'ManagedCluster', of)(write, scenario) &&
    !write.isStatus &&
    write.object.metadata.annotations?.['dr.bkbcs.tencent.com/migration']?.endsWith(`/${rank}`) === true;
const entersPhase =
  (phase: string): WriteMatcher =>
  (write, scenario) =>
    is('global', 'UPDATE', 'ManagedClusterMigration', 'name')(write, scenario) &&
    write.object.status?.phase === phase;
/** Matches the klusterlet's status report on a ManifestWork that references no other hub. */
const applies =
  (server: string, of: keyof MigrationScenario): WriteMatcher =>
  (write, scenario) =>
    is(server, 'UPDATE', 'ManifestWork', of)(write, scenario) &&
    write.isStatus &&
    !JSON.stringify(write.object.spec).includes('bootstrap-hub-b');

export const MIGRATION_STEPS: Record<string, WriteMatcher> = {
  claim: marks('hub-a', 'good', 1),
  account: is('global', 'CREATE', 'ManagedServiceAccount', 'name'),
  rights: is('hub-b', 'CREATE', 'ClusterRoleBinding', 'name'),
  annotate: marks('hub-a', 'good', 2),
  collect: entersPhase('Deploying'),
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
  end: entersPhase('Failed'),
};
