/** One request with a body to a service that somebody has named: under the egress policy, in bounded time, to nowhere else. */
import type { Redactor } from '../../api/core/redact.js';
import { cutText, printable } from '../../api/core/text.js';
import { withBoundedSignal } from '../core/bounded-signal.js';
import { exchange, type Outgoing } from '../core/http-exchange.js';

/** What is sent. */
export interface Posting {
  url: URL;
  /** By lower-case name. */
  headers: Map<string, string>;
  body: string;
  timeoutMs: number;
}

/** What came of it. Messages are for a person: cleaned, cut, and without what the redactor knows. */
export type Posted =
  | { kind: 'answered'; status: number; text: string; message: string }
  /** Nothing was sent, and no other attempt can help. */
  | { kind: 'refused'; reason: string; message: string }
  /** No whole answer: it may have arrived. */
  | { kind: 'broken'; message: string };

const QUOTED_CHARACTERS = 120;

/** Sends it once. What it is redirected to is not followed: it was not named. Throws only where the signal says so. */
export async function post(
  { url, headers, body, timeoutMs }: Posting,
  outgoing: Outgoing,
  { signal, redact }: { signal: AbortSignal; redact: Redactor },
): Promise<Posted> {
  const host = url.host;
  const refused = outgoing.egress.refuse(url);
  if (refused !== undefined)
    return {
      kind: 'refused',
      reason: 'EgressRefused',
      message: `${host} is not allowed: ${redact(refused)}`,
    };
  const answer = await withBoundedSignal(signal, timeoutMs, (bounded) =>
    exchange({ method: 'POST', url, headers, body, insecure: false }, outgoing, bounded),
  );
  signal.throwIfAborted();
  switch (answer.kind) {
    case 'answered': {
      const { status, text } = answer;
      const quoted = cutText(printable(redact(text)), QUOTED_CHARACTERS, '…');
      const said = quoted === '' ? '' : ` (${JSON.stringify(quoted)})`;
      const moved = status >= 300 && status < 400 ? '; it is not followed elsewhere' : '';
      return { kind: 'answered', status, text, message: `${host} answered ${status}${said}${moved}` };
    }
    case 'aborted':
      return { kind: 'broken', message: `${host} has not answered in ${timeoutMs / 1000} s` };
    case 'broken': {
      const detail = redact(answer.detail);
      if (answer.reason === 'EgressRefused' || answer.reason === 'InvalidRequest')
        return { kind: 'refused', reason: answer.reason, message: `${host}: ${detail}` };
      return { kind: 'broken', message: `${host}: ${detail}` };
    }
  }
}
