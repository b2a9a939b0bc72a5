/**
 * Parses a run task's callback, as JSON:API or plain JSON (T10.4). Its text is sanitized and truncated, because it ends
 * up in status and terminals.
 */
import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { parseJson } from '../../../../api/core/json.js';
import { cutText, printable, withoutControls } from '../../../../api/core/text.js';
import { readAll } from '../http/bodies.js';
import { Refusal } from '../http/refusal.js';

/** The result that a run task reported. */
export interface SaidResult {
  status: 'running' | 'passed' | 'failed';
  message?: string;
  url?: string;
  /** The outcomes, serialized as JSON. */
  outcomes?: string;
}

export const MAX_CALLBACK_BYTES = 6 * 1024 ** 2;
const MAX_MESSAGE = 1000;
const MAX_OUTCOMES = 1000;
const MAX_PROBLEMS = 5;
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
export async function readCallback(request: IncomingMessage): Promise<SaidResult> {
  const type = (request.headers['content-type'] ?? 'application/json').split(';')[0]!.trim().toLowerCase();
  if (!TYPES.includes(type))
    throw new Refusal(
      'UnsupportedMediaType',
      `unsupported content type ${cutText(printable(type), 100)}; allowed: ${TYPES.join(', ')}`,
    );
  return parseCallback((await readAll(request, MAX_CALLBACK_BYTES)).toString('utf8'));
}

function parseCallback(text: string): SaidResult {
  const body = parseJson(text);
  if (typeof body !== 'object' || body === null || Array.isArray(body))
    throw new Refusal('InvalidCallback', 'the body is not a JSON object');
  if (!('data' in body)) {
    const { outcomes: brought, ...said } = checked(plain.safeParse(body));
    return saidOf(said, brought);
  }
  const { attributes, relationships } = checked(jsonApi.safeParse(body)).data;
  return saidOf(attributes, relationships?.outcomes?.data);
}

function checked<T>(read: z.ZodSafeParseResult<T>): T {
  if (read.success) return read.data;
  const problems = read.error.issues.map(
    ({ path, message }) => `${path.join('.') || 'the body'}: ${message}`,
  );
  throw new Refusal('InvalidCallback', problems.slice(0, MAX_PROBLEMS).join('; '));
}

const saidOf = (
  { status, message, url: link }: z.infer<typeof result>,
  brought: z.infer<typeof outcome>[] | null | undefined,
): SaidResult => ({
  status,
  ...(message !== '' && { message }),
  ...(link && { url: link }),
  ...(brought && brought.length > 0 && { outcomes: JSON.stringify(brought) }),
});
