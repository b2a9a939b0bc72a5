/** Handles one admission request: parses it, applies the rules, records metrics and logs rejections. */
import type { IncomingMessage } from 'node:http';
import type { Histogram } from 'prom-client';
import { errorMessage } from '../../api/core/errors.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { readTraceContext } from '../../api/core/trace-context.js';
import { requestUrl, readTextBody } from '../../runtime/http-server.js';
import { NO_TRACING } from '../../runtime/tracing/tracing.js';
import type { OpenSpan, Tracing } from '../../runtime/tracing/tracing.js';
import type { Log } from '../core/log.js';
import { buildAdmissionReview, parseAdmissionReview } from '../core/admission/review.js';
import type { ReviewRequest, AdmissionRules, ReviewResponse } from '../core/admission/review.js';
import { createReviewSlots } from './slots.js';

export interface ReviewHandlerOptions {
  rules: AdmissionRules;
  /** The kinds that may appear as metric labels. */
  kinds: ReadonlySet<string>;
  log: Log;
  reviews: Histogram<'kind' | 'operation' | 'result'>;
  /** Default: none. */
  tracing?: Tracing;
  /** Maximum number of concurrent reviews (default 32). This bounds their memory use. */
  concurrency?: number;
}

/** Why a request got no response. */
export type ReviewFailure = 'busy' | 'late' | 'error' | 'invalid';

/** Any status other than 200 makes the API server apply the webhook's failure policy. */
export class HttpError extends Error {
  readonly status: number;
  readonly failure: ReviewFailure;
  constructor(status: number, message: string, failure: ReviewFailure = 'invalid') {
    super(message);
    this.status = status;
    this.failure = failure;
  }
}

/** An update also carries the old object, and the API server accepts requests of up to 3 MiB. */
export const MAX_BODY_BYTES = 16 * 1024 * 1024;
const CONCURRENCY = 32;
/** Any further requests are already queued in the API servers' clients. */
const MAX_WAITING = 512;
/** Timeout for getting a slot, and separately for the review. It is below the API server's 5 s webhook timeout. */
export const REVIEW_TIMEOUT_MS = 4500;

/**
 * Creates the request handler.
 *
 * @returns a function that resolves to the AdmissionReview to send, or rejects with {@link HttpError} for any other
 *   response
 */
export function createReviewHandler(
  options: ReviewHandlerOptions,
): (request: IncomingMessage) => Promise<object> {
  const slots = createReviewSlots({
    concurrency: options.concurrency ?? CONCURRENCY,
    waiting: MAX_WAITING,
    timeoutMs: REVIEW_TIMEOUT_MS,
  });
  return async (request) => {
    if (request.method !== 'POST') throw new HttpError(405, 'expects POST');
    const release = await slots.take();
    if (release === undefined) throw new HttpError(503, 'too many concurrent reviews; try again', 'busy');
    try {
      return await withDeadline(review(options, request));
    } finally {
      release();
    }
  };
}

async function review(options: ReviewHandlerOptions, request: IncomingMessage): Promise<object> {
  const startedAt = Date.now();
  const path = requestUrl(request).pathname;
  const admission = parseAdmissionReview(parse(await readBody(request)));
  if (typeof admission === 'string') throw new HttpError(400, admission);
  const { tracing = NO_TRACING } = options;
  const { headers } = request;
  const { namespace, operation, object, oldObject } = admission;
  const about = object ?? oldObject;
  return tracing.inSpan(
    {
      // Any client that reaches the port can send any path, so the set of span names must be bounded.
      name: `admission ${/^\/[a-z]{1,20}$/.test(path) ? path.slice(1) : 'other'}`,
      kind: 'server',
      startedAt,
      attributes: {
        'drover.kind': kindOf(options, admission),
        'drover.object': `${namespace}/${about?.metadata.name || (about?.metadata.generateName ?? '')}`,
        'drover.admission.operation': operationOf(operation),
      },
      parent:
        readTraceContext({ traceparent: headers.traceparent, tracestate: headers.tracestate }) ??
        readTraceContext({ traceparent: about?.metadata.annotations?.[ANNOTATIONS.traceparent] }),
    },
    (span) => applyRules(options, path, admission, span),
  );
}

async function applyRules(
  options: ReviewHandlerOptions,
  path: string,
  admission: ReviewRequest,
  span: OpenSpan,
): Promise<object> {
  const started = process.hrtime.bigint();
  let result: 'allowed' | 'refused' | 'error' = 'error';
  try {
    const pending = options.rules(path, admission);
    if (pending === undefined) throw new HttpError(404, `nothing is served at ${path}`);
    const response = await pending;
    result = response.allowed ? 'allowed' : 'refused';
    if (!response.allowed) {
      logRefusal(options.log, admission, response);
      span.set({ 'drover.reason': response.causes[0]?.reason ?? response.reason });
    }
    return buildAdmissionReview(admission, response);
  } finally {
    span.set({ 'drover.admission.result': result });
    const labels = {
      kind: kindOf(options, admission),
      operation: operationOf(admission.operation),
      result,
    };
    options.reviews.observe(labels, Number(process.hrtime.bigint() - started) / 1e9);
  }
}

/** Any client that reaches the port can send any value, so label cardinality must be bounded. */
const operationOf = (operation: string): string =>
  ['CREATE', 'UPDATE', 'DELETE'].includes(operation) ? operation : 'other';

const kindOf = ({ kinds }: ReviewHandlerOptions, { kind }: ReviewRequest): string =>
  kinds.has(kind) ? kind : 'other';

function logRefusal(
  log: Log,
  { operation, kind, namespace, user, object, oldObject }: ReviewRequest,
  response: Extract<ReviewResponse, { allowed: false }>,
): void {
  const reason = response.causes[0]?.reason ?? response.reason;
  const name = (object ?? oldObject)?.metadata.name;
  log.info({ operation, kind, namespace, name, user, reason }, `refused: ${response.message}`);
}

async function readBody(request: IncomingMessage): Promise<string> {
  const body = await readTextBody(request, MAX_BODY_BYTES);
  if (body === undefined) throw new HttpError(413, `the request body exceeds ${MAX_BODY_BYTES} bytes`);
  return body;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    throw new HttpError(400, `not JSON: ${errorMessage(error)}`);
  }
}

async function withDeadline<T>(pending: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      reject(new HttpError(503, `no response within ${REVIEW_TIMEOUT_MS} ms`, 'late'));
    }, REVIEW_TIMEOUT_MS);
  });
  try {
    return await Promise.race([pending, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
