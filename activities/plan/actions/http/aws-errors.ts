/** AWS services report throttling with status 400, so only the error code tells it from a bad request. */
import { isObject, parseJson } from '../../../../api/core/json.js';
import { firstHeaderValue } from '../../../core/http-body.js';
import type { HttpResponse } from './http-send.js';

/** The codes that AWS's SDKs retry as throttling. */
const THROTTLING_CODES: ReadonlySet<string> = new Set([
  'Throttling',
  'ThrottlingException',
  'ThrottledException',
  'EC2ThrottledException',
  'RequestThrottled',
  'RequestThrottledException',
  'RequestLimitExceeded',
  'BandwidthLimitExceeded',
  'LimitExceededException',
  'ProvisionedThroughputExceededException',
  'TooManyRequestsException',
  'SlowDown',
  'PriorRequestNotComplete',
  'TransactionInProgressException',
]);

/** Reads the code of an error response in one of AWS's protocols. */
export function findAwsError({
  status,
  headers,
  text,
}: HttpResponse): { code: string; isThrottling: boolean } | undefined {
  if (status < 400) return undefined;
  const stated = firstHeaderValue(headers['x-amzn-errortype']) ?? readCodeFromBody(text);
  // A code may have a namespace before it and a URL after it.
  const code = /^(?:[\w.]+#)?([\w.]{1,80})(?::|$)/.exec(stated ?? '')?.[1];
  return code === undefined ? undefined : { code, isThrottling: THROTTLING_CODES.has(code) };
}

function readCodeFromBody(text: string): string | undefined {
  if (text.includes('<Error>')) return /<Code>([\w.]{1,80})<\/Code>/.exec(text)?.[1];
  const body = parseJson(text);
  const type = isObject(body) ? body['__type'] : undefined;
  return typeof type === 'string' ? type : undefined;
}
