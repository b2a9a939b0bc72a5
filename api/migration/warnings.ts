/** Warnings about what does not move with a cluster (M7.3, M7.4). */
import { formatFirstFive } from './stages.js';
import { asWarning, type Warning } from '../core/warning.js';

export const WORKS_STAY_BEHIND = 'WorksStayBehind';
export const SETTINGS_STAY_BEHIND = 'KlusterletSettingsStayBehind';
export const CONFIG_DROPPED = 'KlusterletConfigDropped';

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

/** @param settings one description for each KlusterletConfig, or undefined if the source's agent does not report them */
export function buildSettingsWarnings(
  settings: readonly string[] | undefined,
  target: string,
): { reason: string; message: Warning }[] {
  if (settings?.length === 0) return [];
  const found =
    settings === undefined
      ? "the source's agent does not report whether the clusters use any"
      : formatFirstFive(settings, '; ');
  return [
    {
      reason: SETTINGS_STAY_BEHIND,
      message: asWarning(
        'KlusterletSettingsStayBehind',
        `KlusterletConfigs are not migrated (${found}). Only the one named global applies during the move, and its proxy is not used for ${target}; make sure that the klusterlets can run and reach both hubs that way, and create the KlusterletConfigs on ${target}`,
      ),
    },
  ];
}

/** @param clusters those that have such ManifestWorks, or undefined if the source's agent does not report them */
export function buildWorksWarnings(
  clusters: readonly string[] | undefined,
  target: string,
  addons: readonly string[] = [],
): { reason: string; message: Warning }[] {
  if (clusters?.length === 0) return [];
  const cause =
    clusters === undefined
      ? "the source's agent does not report whether the clusters have ManifestWorks of your own, which are not migrated"
      : `the ManifestWorks of ${formatFirstFive(clusters.toSorted())} are not migrated`;
  const enabling =
    addons.length === 0
      ? ''
      : `. For those of the add-ons ${formatFirstFive(addons.toSorted())}, create the ManagedClusterAddOn there, unless ${target} installs it by itself`;
  return [
    {
      reason: WORKS_STAY_BEHIND,
      message: asWarning(
        'WorksStayBehind',
        `${cause}; create them on ${target} within an hour, or the work agent removes the resources that they applied${enabling}`,
      ),
    },
  ];
}
