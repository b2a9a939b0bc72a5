/** The result of a delivery attempt, with what the delivery log may show of it (T11.5). */
import { REDACTED, redactSecretFields, redactUrlPasswords, type Redactor } from '../../../api/core/redact.js';
import { cutText } from '../../../api/core/text.js';
import type { DeliveryExchange } from '../../../api/terraform/deliveries.js';
import type { ServicePostRequest, ServicePostResult } from '../post.js';

export type DeliveryResult = DeliveryExchange & { status?: number } & (
    | { kind: 'success' }
    | { kind: 'again' | 'failed'; message: string }
  );

const MAX_REQUEST = 8_000;
const MAX_RESPONSE = 2_000;
const PUBLIC_HEADERS: ReadonlySet<string> = new Set(['content-type', 'user-agent', 'x-iac-event']);
const SECRET_FIELD = /^sign$|signature|key$|token|secret|password|authorization/i;

/** A global target belongs to another team, and a path or a header can be a credential, so neither is shown. */
export function describeExchange(
  { url, headers, body = '' }: ServicePostRequest,
  answer: ServicePostResult,
  redact: Redactor,
): DeliveryExchange {
  const clean = (text: string, max: number): string =>
    cutText(redactUrlPasswords(redactSecretFields(redact(text), SECRET_FIELD)), max, '…');
  return {
    request: {
      url: `${url.origin}/${url.pathname + url.search === '/' ? '' : REDACTED}`,
      headers: Object.fromEntries(
        [...headers].map(([name, value]) => [name, PUBLIC_HEADERS.has(name) ? value : REDACTED]),
      ),
      body: clean(body, MAX_REQUEST),
    },
    ...(answer.kind === 'answered' && {
      response: { status: answer.status, body: clean(answer.text, MAX_RESPONSE) },
    }),
  };
}
