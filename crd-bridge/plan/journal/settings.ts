/** The bridge's settings for the journal, beyond those that it shares with the workers. */
import { checkJournalSettings, JOURNAL_GROUP, JOURNAL_OPTIONS } from '../../../runtime/journal/settings.js';
import { group, optional, setting, type OptionValues } from '../../../runtime/options/option.js';
import { onOff, text } from '../../../runtime/options/types.js';

const secretName = { ...text, placeholder: 'name' };

export const SITE_OPTIONS = {
  ...JOURNAL_OPTIONS,
  ...group(JOURNAL_GROUP, {
    standby: setting(onOff, 'false', {
      description: 'start no runs until "drover takeover" has made this installation active',
      see: 'operate/journal.md#install-a-standby',
    }),
    'journal-keys-secret': optional(secretName, {
      description: 'Secret in which "drover takeover" finds the content of --journal-keys',
    }),
    'journal-credentials-secret': optional(secretName, {
      description: 'Secret in which "drover takeover" finds the content of --journal-credentials',
    }),
  }),
};

export type SiteSettings = OptionValues<typeof SITE_OPTIONS>;

export const checkSiteSettings = (settings: SiteSettings): string[] => [
  ...checkJournalSettings(settings),
  ...(settings.standby && settings['journal-url'] === undefined ? ['--standby needs --journal-url'] : []),
];

/** The proxy is left out: its URL may have a password, and the CLI is in another network. */
export const listPublicSettings = (settings: SiteSettings): Record<string, string | undefined> =>
  Object.fromEntries(
    (
      [
        'mode',
        'hold',
        'region',
        'addressing',
        'keys',
        'credentials',
        'keys-secret',
        'credentials-secret',
      ] as const
    ).map((name) => [name, settings[`journal-${name}`]]),
  );
