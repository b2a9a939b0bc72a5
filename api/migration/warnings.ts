/** What does not move with a cluster, and stays behind only with consent (M7.3 to M7.5). */

export const WORKS_STAY_BEHIND = 'WorksStayBehind';
export const SETTINGS_STAY_BEHIND = 'KlusterletSettingsStayBehind';
export const CONFIG_DROPPED = 'KlusterletConfigDropped';

/** The reasons that a migration can accept. */
export const MIGRATION_RISKS = [WORKS_STAY_BEHIND, SETTINGS_STAY_BEHIND] as const;
export type MigrationRisk = (typeof MIGRATION_RISKS)[number];

/** The import controller merges this KlusterletConfig into that of every cluster. */
export const GLOBAL_KLUSTERLET_CONFIG = 'global';

/** The warnings that a condition keeps after their Events have expired. */
export const LASTING_WARNINGS: readonly { reason: string; type: string; subject: string }[] = [
  { reason: WORKS_STAY_BEHIND, type: 'ManifestWorksMigrated', subject: 'ManifestWorks are not migrated' },
  {
    reason: SETTINGS_STAY_BEHIND,
    type: 'KlusterletSettingsMigrated',
    subject: 'Klusterlet settings are not migrated',
  },
  { reason: CONFIG_DROPPED, type: 'KlusterletConfigFound', subject: 'The target lacks a KlusterletConfig' },
];

export const findLastingWarning = (
  reason: string | undefined,
): (typeof LASTING_WARNINGS)[number] | undefined =>
  LASTING_WARNINGS.find((warning) => warning.reason === reason);
