import type { WarningEntries } from './entry.js';

export const MIGRATION_WARNINGS = {
  DuplicateCluster: ['Harmless', 'A migration lists a cluster twice.', 'The cluster moves once.'],
  ShortStageTimeout: [
    'Harmless',
    '`stageTimeout` is less than a minute.',
    'A stage can time out, so that the migration fails and rolls back.',
  ],
  NamespaceNotServed: [
    'Harmless',
    'A migration is in a namespace that the bridge does not serve.',
    'It does not start.',
  ],
  WorksStayBehind: [
    'Requested',
    'A migration accepts `WorksStayBehind`, and the target lacks ManifestWorks of its clusters, or may lack them.',
    'An hour after the move, the work agent deletes the resources that they applied.',
  ],
  KlusterletSettingsStayBehind: [
    'Requested',
    'A migration accepts `KlusterletSettingsStayBehind`, and its clusters lose a KlusterletConfig or a proxy, or may lose one.',
    'The klusterlets lose those settings, and may not reach the target.',
  ],
  KlusterletConfigDropped: [
    'Requested',
    'The target lacks the KlusterletConfig that a cluster names. The migration has accepted that, or it set nothing on the source.',
    'The cluster moves without the reference.',
  ],
  KlusterletConfigSuspended: [
    'Harmless',
    "Both hubs have a cluster's own KlusterletConfig, but the migration's replaces it during the move.",
    'A klusterlet that cannot start without it does not reach the target, and is rolled back.',
  ],
  FewerGuarantees: [
    'Leak',
    'The hubs are reached through CloudEvents.',
    'Every reader of the topic gets the bootstrap token. A rollback leaves clusters without a hub for a while.',
  ],
  CredentialKept: [
    'Harmless',
    'Clusters with pending work may still need the bootstrap token.',
    'The token, its permissions and automatic approval stay on the target  until that work is done.',
  ],
  DeletedWithPendingWork: [
    'Requested',
    'A migration with pending work is deleted by force, with its namespace, or after `--migration-delete-wait`.',
    'Nothing finishes their rollback or cleanup, so they can stay on both hubs or on neither.',
  ],
  ForcedDeletion: [
    'Requested',
    'A running migration over the Kafka of Global Hub is deleted with the force-delete annotation.',
    'Its clusters cannot be rolled back.',
  ],
  AgentKeyReplaced: [
    'Harmless',
    'A user trusts another key for the agent of a hub.',
    'Running migrations keep the old key, and new ones use the new key.',
  ],
} satisfies WarningEntries;
