/** The bridge's settings for uploading reports. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues } from '../../../runtime/options/option.js';
import { oneOf, path, proxyUrl } from '../../../runtime/options/types.js';
import {
  BUCKET_OPTION_DOCS,
  bucketRegion,
  bucketUrl,
  checkBucketCredentials,
} from '../../../runtime/s3/settings.js';

export const REPORT_OPTIONS = group('Reports', {
  'report-s3-url': optional(bucketUrl, {
    description: 'S3 bucket that receives a copy of each signed report, as https://HOST/BUCKET[/PREFIX]',
    otherwise: 'no upload',
    see: 'plans/reports.md#upload-reports-to-s3',
  }),
  'report-s3-credentials': optional(path, BUCKET_OPTION_DOCS.credentials),
  'report-s3-addressing': setting(oneOf('path', 'virtual'), 'path', BUCKET_OPTION_DOCS.addressing),
  'report-s3-proxy': optional(proxyUrl, BUCKET_OPTION_DOCS.proxy),
  'report-s3-region': setting(bucketRegion, 'us-east-1', BUCKET_OPTION_DOCS.region),
});

export type ReportSettings = OptionValues<typeof REPORT_OPTIONS>;

export const checkReportSettings = (settings: ReportSettings): string[] =>
  checkBucketCredentials('--report-s3', settings['report-s3-url'], settings['report-s3-credentials']);
