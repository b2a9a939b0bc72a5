/** The journal's settings, which the bridge, the workers and `drover takeover` share. */
import { group, optional, setting, type OptionValues } from '../options/option.js';
import { oneOf, path, proxyUrl } from '../options/types.js';
import { BUCKET_OPTION_DOCS, bucketRegion, bucketUrl, checkBucketCredentials } from '../s3/settings.js';

export const JOURNAL_GROUP = 'Continuous backup';

export const JOURNAL_OPTIONS = group(JOURNAL_GROUP, {
  'journal-url': optional(bucketUrl, {
    description:
      'S3 bucket outside this site that keeps a current copy of plans and runs, as https://HOST/BUCKET[/PREFIX]',
    otherwise: 'no journal',
    see: 'operate/journal.md',
  }),
  'journal-keys': optional(path, {
    description: 'directory of the keys that encrypt the journal; every site needs the same',
  }),
  'journal-mode': setting(oneOf('BestEffort', 'Required'), 'BestEffort', {
    description: 'whether runs go on (BestEffort) or wait (Required) while the bucket does not answer',
  }),
  'journal-hold': setting(oneOf('NonEmergency', 'All', 'None'), 'All', {
    description: 'which open runs wait if the whole site was off and cannot read the bucket',
    see: 'dev/contracts/plans/10-journal.md#held-runs',
  }),
  'journal-credentials': optional(path, BUCKET_OPTION_DOCS.credentials),
  'journal-addressing': setting(oneOf('path', 'virtual'), 'path', BUCKET_OPTION_DOCS.addressing),
  'journal-proxy': optional(proxyUrl, BUCKET_OPTION_DOCS.proxy),
  'journal-region': setting(bucketRegion, 'us-east-1', BUCKET_OPTION_DOCS.region),
});

export type JournalSettings = OptionValues<typeof JOURNAL_OPTIONS>;
export type JournalMode = JournalSettings['journal-mode'];

export function checkJournalSettings(settings: JournalSettings): string[] {
  const { 'journal-url': url, 'journal-keys': keys, 'journal-mode': mode } = settings;
  return [
    ...((url === undefined) === (keys === undefined)
      ? []
      : ['--journal-url and --journal-keys must be set together']),
    ...(url === undefined && mode === 'Required' ? ['--journal-mode Required needs --journal-url'] : []),
    ...checkBucketCredentials('--journal', url, settings['journal-credentials']),
  ];
}
