import { z } from 'zod';
import { oneOfOrPlaceholder } from '../schema/common.js';
import { headerFromSchema } from '../schema/actions/secret-key.js';
import { mistake, type Problem } from '../../core/problem.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { isHostOf, renderHeaderValue, userInfoProblem, withoutUserInfo } from '../template/render.js';
import { SECRET_NAME } from '../template/secret-names.js';
import { error, childPath, formatFieldValue, warning } from '../../core/schemas/fields.js';
import {
  checkHeaderName,
  checkHeaderNames,
  checkTlsVerification,
  checkUrlPolicy,
  checkPodAccess,
} from '../validate/requests.js';
import { isTemplated, tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import { duration, cel } from '../../core/schema.js';
import { warnAboutBody } from '../validate/http-body.js';
import {
  checkCredentialPolicy,
  checkHttpAuth,
  checkHttpTls,
  httpAuthSchema,
  httpTlsSchema,
} from './http-credentials.js';
import { checkHttpAddress, httpServiceSchema, writtenUrlOf } from './http-service.js';
import { checkPollInterval, needsUntil } from './poll.js';

const HTTP_METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] as const;

/** The methods that may be polled without `pollUnsafe`. */
export const POLLED_METHODS: readonly string[] = ['GET', 'HEAD'];

const httpActionSchema = z
  .object({
    url: z
      .string()
      .min(1)
      .max(8192)
      .optional()
      .describe('Request URL; not with service. Placeholders in the path and query are percent-encoded.'),
    service: httpServiceSchema.optional(),
    path: z.string().min(1).max(8192).optional().describe('With service: the path and query (default /).'),
    method: z
      .string()
      .max(256)
      .optional()
      .meta(oneOfOrPlaceholder(HTTP_METHODS, { anyCase: true }))
      .describe(
        `Request method (default GET; required with body): ${HTTP_METHODS.join(', ')}; case-insensitive. May be a placeholder.`,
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
    tls: httpTlsSchema.optional(),
    auth: httpAuthSchema.optional(),
    escape: z
      .enum(['XML', 'None'])
      .optional()
      .describe(
        'XML escapes every value that is placed into the body, and is the default for an XML body. None inserts parameters as they are, for XML fragments.',
      ),
    until: z
      .string()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        "CEL condition on response. The request is repeated until it is true, within the action's timeout. A status other than 2xx counts only if it tests response.status.",
      ),
    interval: duration('With until: time between requests (default 2s, at least 200ms).').optional(),
    pollUnsafe: z
      .boolean()
      .optional()
      .describe('With until: allows methods other than GET and HEAD to be repeated (default false).'),
    failWhen: z
      .string()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'CEL condition on response that fails the action without a retry, such as response.json.success == false.',
      ),
    retryWhen: z
      .string()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'CEL condition on response that retries the request under retryPolicy, whatever its status code. Checked before failWhen.',
      ),
    sensitive: z
      .boolean()
      .optional()
      .describe(
        'Unless false, the body of a success and the declared outputs stay out of status, Events, logs and history, and later steps read them from a Secret. true also hides the body of a failure, and no step can read the body.',
      ),
  })
  .meta(cel({ rule: 'has(self.url) != has(self.service)', message: 'set exactly one of url and service' }))
  .describe('An HTTP request.');
/** HTTP action (bcs-drplan-controller: HTTPAction). */
export type HTTPAction = z.infer<typeof httpActionSchema>;

const httpResponseSchema = z
  .object({
    statusCode: z.int().describe('Status code of the response.'),
    body: z
      .string()
      .optional()
      .describe(
        'With sensitive: false, the first 1000 characters of the body, or up to 16 KiB if an undo reads it. Otherwise a reference if a step reads it, or the redacted beginning of a failure.',
      ),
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
  conditions: ['until', 'retryWhen', 'failWhen'],
  targetable: true,
  targetNeeds: 'service',
  secretFields: ['body', 'headers'],
  hasSecretOutputs: true,
  resultVariables: () => ['response'],
  polls: ({ until }) => until !== undefined,
  check: checkHttp,
  // A templated method may render to one with side effects.
  changesNothing: (block) => SAFE_METHODS.includes(methodOf(block)),
  refusals: (block, policy, planNamespace) => [
    ...(block.service === undefined
      ? []
      : checkPodAccess(
          'services',
          block.service.namespace || planNamespace,
          policy,
          'http.service.namespace',
        )),
    ...checkUrlPolicy(block.url, policy, 'http.url'),
    ...checkCredentialPolicy({ ...block, url: block.url ?? '' }, policy),
  ],
  carriesSecret: ({ headers = {} }) => Object.keys(headers).some((name) => SECRET_NAME.test(name)),
  summary: summarizeHttp,
} as const satisfies ActionDescriptor<HTTPAction>;

/** The request method in upper case (default GET), or undefined if it contains a placeholder. */
function methodOf(block: HTTPAction): string | undefined {
  const method = block.method ?? '';
  if (method === '') return 'GET';
  return isTemplated(method) ? undefined : method.toUpperCase();
}

/** Checks an HTTP action: URL, method, headers, transport security. */
function checkHttp(block: HTTPAction, step: StepFields, path: string): Problem[] {
  const problems = checkHttpAddress(block, path);
  const request = { ...block, url: writtenUrlOf(block) };
  const method = methodOf(block);
  if (method !== undefined && !(HTTP_METHODS as readonly string[]).includes(method)) {
    const message = `is ${formatFieldValue(block.method)}; must be one of ${HTTP_METHODS.join(', ')}`;
    problems.push(error(`${path}.method`, 'InvalidField', message));
  }
  if ((method === 'GET' || method === 'HEAD') && (block.body ?? '') !== '') {
    const ignored = `most servers ignore the body of a ${method} request`;
    problems.push(
      block.method
        ? warning(`${path}.body`, 'SuspectField.getWithBody', `${ignored}; check method`)
        : mistake(
            `${path}.method`,
            'MissingMethod',
            `is missing although the request has a body, and ${ignored}; did you mean method: POST? For a GET with a body, set method: GET`,
          ),
    );
  }
  const headerNames = [
    ...Object.keys(block.headers ?? {}),
    ...(block.headersFrom ?? []).map(({ name }) => name),
  ];
  return [
    ...problems,
    ...checkTlsVerification(block, path),
    ...checkSuccessCodes(block, path),
    ...checkHeaders(block, path),
    ...checkHttpTls(request, `${path}.tls`),
    ...checkHttpAuth(request, headerNames, `${path}.auth`),
    ...checkPoll(block, step, path),
    ...warnAboutBody(block, path, step.secrets),
  ];
}

function checkPoll(block: HTTPAction, step: StepFields, path: string): Problem[] {
  const problems = checkPollInterval(block, step, path);
  if (block.until === undefined)
    return block.pollUnsafe === undefined ? problems : [...problems, needsUntil(`${path}.pollUnsafe`)];
  const method = methodOf(block);
  if (method !== undefined && !POLLED_METHODS.includes(method) && block.pollUnsafe !== true)
    problems.push(error(`${path}.until`, 'InvalidField', describeUnsafePoll(method)));
  if (block.retryWhen !== undefined) {
    const message = 'cannot be used with until, which already repeats the request; remove one of them';
    problems.push(error(`${path}.retryWhen`, 'InvalidField', message));
  }
  if (block.successCodes !== undefined) {
    const message = 'has no effect with until; test response.status in the condition';
    problems.push(warning(`${path}.successCodes`, 'IgnoredField', message));
  }
  return problems;
}

export const describeUnsafePoll = (method: string): string =>
  `would repeat a ${method} request, which may change something each time; poll with GET or HEAD, or set pollUnsafe: true`;

function summarizeHttp(block: HTTPAction): string {
  const { method, service, auth, tls, until, retryWhen, failWhen } = block;
  return [
    `${method ?? 'GET'} ${redactUrl(writtenUrlOf(block))}`,
    ...(service === undefined ? [] : ['through the API server']),
    ...Object.keys(auth ?? {}).map((name) => `auth ${name}`),
    ...(tls?.secretRef === undefined ? [] : [`TLS from Secret ${tls.secretRef.name}`]),
    ...(until === undefined ? [] : [`until ${until}`]),
    ...(retryWhen === undefined ? [] : [`retries when ${retryWhen}`]),
    ...(failWhen === undefined ? [] : [`fails when ${failWhen}`]),
  ].join('; ');
}

/** Any number is accepted, as in bcs-drplan-controller. One that is not a valid status code is probably a typo. */
function checkSuccessCodes({ successCodes = [] }: HTTPAction, path: string): Problem[] {
  return successCodes.flatMap((code, index) =>
    code >= 100 && code <= 999
      ? []
      : [
          warning(
            `${path}.successCodes[${index}]`,
            'SuspectField.successCode',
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
      ...('problems' in sample ? sample.problems : checkHost(name, value, block.url ?? '', where)),
    ];
  });
  return [...problems, ...checkHeaderNames(block.headersFrom ?? [], `${path}.headersFrom`, seen)];
}

/**
 * Hides credentials in the URL, which can be present if an earlier release admitted the object or the webhook was
 * bypassed.
 */
const redactUrl = (url: string): string => (userInfoProblem(url) === undefined ? url : withoutUserInfo(url));
