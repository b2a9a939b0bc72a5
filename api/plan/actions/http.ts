import { z } from 'zod';
import { oneOfOrPlaceholder } from '../schema/common.js';
import { headerFromSchema } from '../schema/actions/secret-key.js';
import type { Problem } from '../../core/problem.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { isHostOf, renderHeaderValue, userInfoProblem, withoutUserInfo } from '../template/render.js';
import { SECRET_NAME } from '../template/secret-names.js';
import { error, childPath, formatFieldValue, warning } from '../../core/fields.js';
import {
  checkHeaderName,
  checkHeaderNames,
  checkUrl,
  checkTlsVerification,
  checkUrlPolicy,
} from '../validate/requests.js';
import { isTemplated, tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';

const HTTP_METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] as const;

const httpActionSchema = z
  .object({
    url: z
      .string()
      .min(1)
      .max(8192)
      .describe('Request URL. Placeholders in the path and query are percent-encoded.'),
    method: z
      .string()
      .max(256)
      .optional()
      .meta(oneOfOrPlaceholder(HTTP_METHODS, { anyCase: true }))
      .describe(
        `Request method (default GET): ${HTTP_METHODS.join(', ')}; case-insensitive. May be a placeholder.`,
      ),
    headers: z.record(z.string(), z.string()).optional().describe('Request headers.'),
    headersFrom: z
      .array(headerFromSchema)
      .max(64)
      .optional()
      .describe('Headers whose values come from Secrets.'),
    body: z
      .string()
      .optional()
      .describe('Request body. JSON and YAML bodies are rendered as structured data, not as text.'),
    successCodes: z
      .array(z.int())
      .max(1000)
      .optional()
      .describe('Status codes that count as success (default 200 to 299).'),
    insecureSkipVerify: z
      .boolean()
      .optional()
      .describe('Skips verification of the server certificate (default false).'),
  })
  .describe('An HTTP request.');
/** HTTP action (bcs-drplan-controller: HTTPAction). */
export type HTTPAction = z.infer<typeof httpActionSchema>;

const httpResponseSchema = z
  .object({
    statusCode: z.int().describe('Status code of the response.'),
    body: z
      .string()
      .optional()
      .describe('First 1000 characters of the body, or the whole body up to 16 KiB if an undo reads it.'),
    truncated: z.boolean().optional().describe('True if `body` is not the whole body. Absent otherwise.'),
  })
  .describe('Summary of an HTTP response.');

const SAFE_METHODS: readonly (string | undefined)[] = ['GET', 'HEAD', 'OPTIONS'];

/** HTTP: sends a request. It has no automatic inverse, because only the author knows how to undo it. */
export const http = {
  field: 'http',
  schema: httpActionSchema,
  title: 'The request (type HTTP).',
  preflight: 'inspect',
  traits: { noInverse: 'an HTTP action' },
  outputs: { httpResponse: httpResponseSchema.optional() },
  bulk: ['httpResponse', 'body'],
  // The excerpt of the response (S3.19). Whole bodies have a limit for the run instead (S3.61).
  outputBytes: 4 * 1024,
  check: checkHttp,
  // A templated method may render to one with side effects.
  changesNothing: (block) => SAFE_METHODS.includes(methodOf(block)),
  refusals: ({ url }, policy) => checkUrlPolicy(url, policy, 'http.url'),
  carriesSecret: ({ headers = {} }) => Object.keys(headers).some((name) => SECRET_NAME.test(name)),
  summary: ({ method, url }) => `${method ?? 'GET'} ${redactUrl(url)}`,
} as const satisfies ActionDescriptor<HTTPAction>;

/** The request method in upper case (default GET), or undefined if it contains a placeholder. */
function methodOf(block: HTTPAction): string | undefined {
  const method = block.method ?? '';
  if (method === '') return 'GET';
  return isTemplated(method) ? undefined : method.toUpperCase();
}

/** Checks an HTTP action: URL, method, headers, transport security. */
function checkHttp(block: HTTPAction, _: StepFields, path: string): Problem[] {
  const problems = checkUrl(block.url, `${path}.url`);
  const method = methodOf(block);
  if (method !== undefined && !(HTTP_METHODS as readonly string[]).includes(method)) {
    const message = `is ${formatFieldValue(block.method)}; must be one of ${HTTP_METHODS.join(', ')}`;
    problems.push(error(`${path}.method`, 'InvalidField', message));
  }
  if ((method === 'GET' || method === 'HEAD') && (block.body ?? '') !== '') {
    problems.push(
      warning(
        `${path}.body`,
        'SuspectField',
        `most servers ignore the body of a ${method} request; set method`,
      ),
    );
  }
  problems.push(...checkTlsVerification(block, path));
  return [...problems, ...checkSuccessCodes(block, path), ...checkHeaders(block, path)];
}

/** Any number is accepted, as in bcs-drplan-controller. One that is not a valid status code is probably a typo. */
function checkSuccessCodes({ successCodes = [] }: HTTPAction, path: string): Problem[] {
  return successCodes.flatMap((code, index) =>
    code >= 100 && code <= 999
      ? []
      : [
          warning(
            `${path}.successCodes[${index}]`,
            'SuspectField',
            `is ${code}, which can never match: status codes have three digits`,
          ),
        ],
  );
}

/** Rejects a `Host` header that differs from the URL's host. With placeholders, the check happens at request time. */
function checkHost(name: string, value: string, url: string, where: string): Problem[] {
  if (name.toLowerCase() !== 'host' || isTemplated(value) || isTemplated(url) || !URL.canParse(url))
    return [];
  if (isHostOf(value, url)) return [];
  const message = `header "${name}" differs from the URL's host, ${new URL(url).host}; remove the header and put the intended host in the URL`;
  return [error(where, 'InvalidHeader', message)];
}

function checkHeaders(block: HTTPAction, path: string): Problem[] {
  const seen = new Set<string>();
  const problems = Object.entries(block.headers ?? {}).flatMap(([name, value]) => {
    const where = childPath(`${path}.headers`, name);
    const sample = tryRenderSample(where, [value], (scope) => renderHeaderValue(value, scope));
    return [
      ...checkHeaderName(name, where, seen),
      ...('problems' in sample ? sample.problems : checkHost(name, value, block.url, where)),
    ];
  });
  return [...problems, ...checkHeaderNames(block.headersFrom ?? [], `${path}.headersFrom`, seen)];
}

/**
 * Hides credentials in the URL, which can be present if an earlier release admitted the object or the webhook was
 * bypassed.
 */
const redactUrl = (url: string): string => (userInfoProblem(url) === undefined ? url : withoutUserInfo(url));
