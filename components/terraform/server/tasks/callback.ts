/**
 * Parses a run task's callback, as JSON:API or plain JSON (T10.4). Its text is sanitized and truncated, because it ends
 * up in status and terminals.
 */
import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { parseJson } from '../../../../api/core/json.js';
import { cutText, printable, withoutControls } from '../../../../api/core/text.js';
import { readWholeBody, unwrapParseResult } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';

/** The result that a run task reported. */
export interface ReportedTaskResult {
  status: 'running' | 'passed' | 'failed';
  message?: string;
  url?: string;
  /** The outcomes, serialized as JSON. */
  outcomes?: string;
}

export const MAX_CALLBACK_BYTES = 6 * 1024 ** 2;
const MAX_MESSAGE = 1000;
const MAX_OUTCOMES = 1000;
const TYPES = ['application/vnd.api+json', 'application/json'];

const line = z
  .string()
  .nullish()
  .transform((text) => cutText(printable(text ?? ''), MAX_MESSAGE, '…'));
const url = z
  .union([z.literal(''), z.url({ protocol: /^https?$/ }).max(2048)], 'must be an http or https URL')
  .nullish();

const outcome = z.object({
  'outcome-id': line,
  description: line,
  body: z
    .string()
    .nullish()
    .transform((text) => withoutControls(text ?? '')),
  url,
  tags: z.record(z.string().max(256), z.array(z.object({ label: line, level: line }))).nullish(),
});

const result = z.object({
  status: z.enum(['running', 'passed', 'failed'], {
    error: ({ input }) =>
      `is ${cutText(JSON.stringify(input) ?? 'missing', 100)}; allowed: running, passed, failed`,
  }),
  message: line,
  url,
});
const plain = result.extend({
  outcomes: z
    .array(
      outcome
        .extend({ outcome_id: line })
        .transform(({ outcome_id: id, ...each }) => ({ ...each, 'outcome-id': each['outcome-id'] || id })),
    )
    .max(MAX_OUTCOMES)
    .nullish(),
});
const jsonApi = z.object({
  data: z.object({
    type: z.literal('task-results'),
    attributes: result,
    relationships: z
      .object({
        outcomes: z
          .object({
            data: z
              .array(
                z
                  .object({ type: z.literal('task-result-outcomes'), attributes: outcome })
                  .transform(({ attributes }) => attributes),
              )
              .max(MAX_OUTCOMES),
          })
          .nullish(),
      })
      .nullish(),
  }),
});

/** @throws RequestRefused `UnsupportedMediaType`, `TooLarge`, `InvalidCallback` */
export async function readTaskCallback(request: IncomingMessage): Promise<ReportedTaskResult> {
  const type = (request.headers['content-type'] ?? 'application/json').split(';')[0]!.trim().toLowerCase();
  if (!TYPES.includes(type))
    throw new RequestRefused(
      'UnsupportedMediaType',
      `unsupported content type ${cutText(printable(type), 100)}; allowed: ${TYPES.join(', ')}`,
    );
  return parseCallback((await readWholeBody(request, MAX_CALLBACK_BYTES)).toString('utf8'));
}

function parseCallback(text: string): ReportedTaskResult {
  const body = parseJson(text);
  if (typeof body !== 'object' || body === null || Array.isArray(body))
    throw new RequestRefused('InvalidCallback', 'the body is not a JSON object');
  if (!('data' in body)) {
    const { outcomes, ...reported } = unwrapParseResult(plain.safeParse(body), 'InvalidCallback');
    return toReportedResult(reported, outcomes);
  }
  const { attributes, relationships } = unwrapParseResult(jsonApi.safeParse(body), 'InvalidCallback').data;
  return toReportedResult(attributes, relationships?.outcomes?.data);
}

const toReportedResult = (
  { status, message, url: link }: z.infer<typeof result>,
  outcomes: z.infer<typeof outcome>[] | null | undefined,
): ReportedTaskResult => ({
  status,
  ...(message !== '' && { message }),
  ...(link && { url: link }),
  ...(outcomes && outcomes.length > 0 && { outcomes: JSON.stringify(outcomes) }),
});
