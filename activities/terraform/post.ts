/** Sends one request to a user-configured service, subject to the egress policy and a timeout. */
import type { Redactor } from '../../api/core/redact.js';
import { cutText, printable } from '../../api/core/text.js';
import { withBoundedSignal } from '../core/bounded-signal.js';
import { sendHttpRequest, type OutboundDeps } from '../core/http-exchange.js';

export interface ServicePostRequest {
  /** POST by default. */
  method?: string;
  url: URL;
  /** Keyed by lowercase name. */
  headers: Map<string, string>;
  body: string | undefined;
  timeoutMs: number;
}

/** The outcome of a request. Messages are shown to users, so they are sanitized, truncated and redacted. */
export type ServicePostResult =
  | { kind: 'answered'; status: number; text: string; message: string }
  /** Nothing was sent, and a retry cannot help. */
  | { kind: 'refused'; reason: string; message: string }
  /** No complete response was received. The request may still have arrived. */
  | { kind: 'broken'; message: string };

const QUOTED_CHARACTERS = 120;

/**
 * Sends the request once. Redirects are not followed, because the user did not configure their target. Throws only if
 * the signal is aborted.
 */
export async function postToService(
  { method = 'POST', url, headers, body, timeoutMs }: ServicePostRequest,
  outgoing: OutboundDeps,
  { signal, redact }: { signal: AbortSignal; redact: Redactor },
): Promise<ServicePostResult> {
  const host = url.host;
  const refused = outgoing.egress.refuse(url);
  if (refused !== undefined)
    return {
      kind: 'refused',
      reason: 'EgressRefused',
      message: `${host} is not allowed: ${redact(refused)}`,
    };
  const answer = await withBoundedSignal(signal, timeoutMs, (bounded) =>
    sendHttpRequest({ method, url, headers, body, insecure: false }, outgoing, bounded),
  );
  signal.throwIfAborted();
  switch (answer.kind) {
    case 'answered': {
      const { status, text } = answer;
      const quoted = cutText(printable(redact(text)), QUOTED_CHARACTERS, '…');
      const excerpt = quoted === '' ? '' : ` (${JSON.stringify(quoted)})`;
      const redirectNote = status >= 300 && status < 400 ? '; redirects are not followed' : '';
      return {
        kind: 'answered',
        status,
        text,
        message: `${host} returned HTTP ${status}${excerpt}${redirectNote}`,
      };
    }
    case 'aborted':
      return { kind: 'broken', message: `${host} did not respond within ${timeoutMs / 1000} s` };
    case 'broken': {
      const detail = redact(answer.detail);
      if (answer.reason === 'EgressRefused' || answer.reason === 'InvalidRequest')
        return { kind: 'refused', reason: answer.reason, message: `${host}: ${detail}` };
      return { kind: 'broken', message: `${host}: ${detail}` };
    }
  }
}
