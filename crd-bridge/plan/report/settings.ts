/** The bridge's settings for uploading reports. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues } from '../../../runtime/options/option.js';
import { matching, path, valueType } from '../../../runtime/options/types.js';

/** Where reports are uploaded to. */
export interface ReportBucketUrl {
  endpoint: string;
  bucket: string;
  /** Empty, or ends with a slash. */
  prefix: string;
}

export function parseReportBucketUrl(text: string): ReportBucketUrl | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, origin, pathname, username, password, search, hash } = new URL(text);
  const [bucket, ...folders] = pathname.split('/').filter((part) => part !== '');
  const isPlain = [username, password, search, hash].join('') === '' && /^[\w./-]+$/.test(pathname);
  if (!['http:', 'https:'].includes(protocol) || !isPlain || bucket === undefined) return undefined;
  return { endpoint: origin, bucket, prefix: folders.map((folder) => `${folder}/`).join('') };
}

const bucketUrl = valueType(
  'url',
  'https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, with only letters, digits, ".", "_" and "-" in the path',
  parseReportBucketUrl,
);

export const REPORT_OPTIONS = group('Reports', {
  'report-s3-url': optional(bucketUrl, {
    description: 'S3 bucket that receives a copy of each signed report, as https://HOST/BUCKET[/PREFIX]',
    otherwise: 'no upload',
    see: 'plans/reports.md#upload-reports-to-s3',
  }),
  'report-s3-credentials': optional(path, {
    description:
      'directory with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, such as a mounted Secret',
  }),
  'report-s3-region': setting(
    matching('name', 'a region such as eu-central-1', /^[A-Za-z0-9-]+$/),
    'us-east-1',
    {
      description: 'region of the bucket',
    },
  ),
});

export type ReportSettings = OptionValues<typeof REPORT_OPTIONS>;

export const checkReportSettings = (values: ReportSettings): string[] =>
  (values['report-s3-url'] === undefined) === (values['report-s3-credentials'] === undefined)
    ? []
    : ['--report-s3-url and --report-s3-credentials must be set together'];
