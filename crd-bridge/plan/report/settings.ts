/** The bridge's settings for uploading reports. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues } from '../../../runtime/options/option.js';
import { matching, oneOf, path, proxyUrl, valueType } from '../../../runtime/options/types.js';
import { findPodIdentity } from '../../../runtime/s3/credentials.js';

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
      'directory with the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN, such as a mounted Secret',
    otherwise: "the pod's AWS identity",
  }),
  'report-s3-addressing': setting(oneOf('path', 'virtual'), 'path', {
    description: "whether requests have the bucket's name in the path or in the host",
  }),
  'report-s3-proxy': optional(proxyUrl, {
    description: 'HTTP proxy for the bucket and for AWS STS',
    otherwise: 'direct connections',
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

export function checkReportSettings({
  'report-s3-url': url,
  'report-s3-credentials': directory,
}: ReportSettings): string[] {
  if (url === undefined)
    return directory === undefined ? [] : ['--report-s3-credentials needs --report-s3-url'];
  return (directory ?? findPodIdentity()) === undefined
    ? [
        '--report-s3-url needs --report-s3-credentials, or a pod with an AWS identity (IRSA or EKS Pod Identity)',
      ]
    : [];
}
