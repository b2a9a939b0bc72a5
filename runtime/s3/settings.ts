/** The settings of an installation's own buckets. */
import { matching, valueType } from '../options/types.js';
import { findPodIdentity } from './credentials.js';

export interface BucketUrl {
  endpoint: string;
  bucket: string;
  /** Empty, or ends with a slash. */
  prefix: string;
}

export function parseBucketUrl(text: string): BucketUrl | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, origin, pathname, username, password, search, hash } = new URL(text);
  const [bucket, ...folders] = pathname.split('/').filter((part) => part !== '');
  const isPlain = [username, password, search, hash].join('') === '' && /^[\w./-]+$/.test(pathname);
  if (!['http:', 'https:'].includes(protocol) || !isPlain || bucket === undefined) return undefined;
  return { endpoint: origin, bucket, prefix: folders.map((folder) => `${folder}/`).join('') };
}

export const formatBucketUrl = ({ endpoint, bucket, prefix }: BucketUrl): string =>
  `${endpoint}/${bucket}/${prefix}`.slice(0, -1);

export const bucketUrl = valueType(
  'url',
  'https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, with only letters, digits, ".", "_" and "-" in the path',
  parseBucketUrl,
);

export const bucketRegion = matching('name', 'a region such as eu-central-1', /^[A-Za-z0-9-]+$/);

export const BUCKET_OPTION_DOCS = {
  credentials: {
    description:
      'directory with the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN, such as a mounted Secret',
    otherwise: "the pod's AWS identity",
  },
  addressing: { description: "whether requests have the bucket's name in the path or in the host" },
  proxy: { description: 'HTTP proxy for the bucket and for AWS STS', otherwise: 'direct connections' },
  region: { description: 'region of the bucket' },
};

/** @param flag the common start of the flags, such as `--report-s3` */
export function checkBucketCredentials(
  flag: string,
  url: BucketUrl | undefined,
  directory: string | undefined,
): string[] {
  if (url === undefined) return directory === undefined ? [] : [`${flag}-credentials needs ${flag}-url`];
  return (directory ?? findPodIdentity()) === undefined
    ? [`${flag}-url needs ${flag}-credentials, or a pod with an AWS identity (IRSA or EKS Pod Identity)`]
    : [];
}
