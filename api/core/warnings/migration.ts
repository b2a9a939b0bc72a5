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
    'LostData',
    'The clusters have ManifestWorks that do not move with them.',
    'An hour after the move, the work agent deletes the resources that they applied.',
  ],
  KlusterletSettingsStayBehind: [
    'WrongResult',
    'The clusters use KlusterletConfigs, which do not move with them.',
    'The klusterlets lose those settings, such as a proxy or a registry, and may not reach the target.',
  ],
  KlusterletConfigDropped: [
    'WrongResult',
    'The target lacks the KlusterletConfig that a cluster names.',
    'The cluster moves without it, and the migration completes.',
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
    'WrongResult',
    'A migration is deleted while clusters have pending work.',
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
