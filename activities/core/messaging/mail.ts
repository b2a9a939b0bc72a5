import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { domainToASCII } from 'node:url';
import { createTransport } from 'nodemailer';
import { errorMessage } from '../../../api/core/errors.js';
import type { Redactor } from '../../../api/core/redact.js';
import { causesOf, codeOf } from '../causes.js';
import { EgressRefused } from '../egress.js';
import type { EgressPolicy } from '../egress.js';
import { isNonTlsServerError } from '../http-faults.js';
import type { ServiceMessage } from './requests.js';
import { cutText, printable, countOf } from '../../../api/core/text.js';

/** Connection settings for an SMTP server. */
export interface MailServer {
  host: string;
  port: number;
  security: 'TLS' | 'StartTLS' | 'None';
  /** Skips verification of the server's certificate. */
  insecure: boolean;
  credentials?: { user: string; pass: string };
}

export interface Mail {
  server: MailServer;
  message: Pick<ServiceMessage, 'subject' | 'text' | 'time' | 'key'>;
  from: string;
  to: string[];
  redact: Redactor;
}

export type MailResult =
  | { kind: 'succeeded'; message: string }
  | { kind: 'failed'; reason: string; message: string; effect: 'None' }
  | { kind: 'retry'; reason: string; message: string; round: 'Unclear' | 'Refused' }
  | { kind: 'interrupted'; message: string; effect: 'None' | 'Unknown' };

interface MailAttempt {
  signal: AbortSignal;
  /** Restricts hosts beyond the egress policy. */
  policy?: Pick<EgressPolicy, 'refuseHost'>;
  beforeEffect?: () => void;
}

const DEFAULT_PORTS = { TLS: 465, StartTLS: 587, None: 25 } as const;

export const mailPortOf = ({
  port,
  security = 'StartTLS',
}: Partial<Pick<MailServer, 'port' | 'security'>>): number => port ?? DEFAULT_PORTS[security];

/** Idle timeout for the SMTP connection. The attempt's own timeout may end it sooner. */
const IDLE_TIMEOUT_MS = 30_000;
const DETAIL_CHARACTERS = 300;

/**
 * Sends an email over a connection opened by the egress policy. The Message-ID is derived from the idempotency key, so
 * that mail systems can drop duplicates.
 */
export async function sendMail(mail: Mail, attempt: MailAttempt, egress: EgressPolicy): Promise<MailResult> {
  const { server, message } = mail;
  const shown = describeMail(server);
  const refused = checkMailAllowed(server, attempt.policy, egress);
  if (refused !== undefined) return refused;
  attempt.beforeEffect?.();
  let socket: Socket | undefined;
  try {
    socket = await egress.connect({ host: server.host, port: server.port, signal: attempt.signal });
    const transport = createTransport({
      host: server.host,
      port: server.port,
      connection: socket,
      name: chooseGreetingName(hostname(), mail.from),
      secure: server.security === 'TLS',
      requireTLS: server.security === 'StartTLS',
      ignoreTLS: server.security === 'None',
      tls: { rejectUnauthorized: !server.insecure },
      ...(server.credentials !== undefined && { auth: server.credentials }),
      greetingTimeout: IDLE_TIMEOUT_MS,
      socketTimeout: IDLE_TIMEOUT_MS,
      // Content is always literal text, never a file or URL to fetch.
      disableFileAccess: true,
      disableUrlAccess: true,
    });
    const close = (): void => {
      socket?.destroy();
    };
    attempt.signal.addEventListener('abort', close, { once: true });
    if (attempt.signal.aborted) close();
    try {
      const sent = (await transport.sendMail({
        from: mail.from,
        to: mail.to,
        subject: message.subject,
        text: message.text,
        date: message.time,
        messageId: `<${createHash('sha256').update(message.key).digest('hex').slice(0, 40)}@drover.invalid>`,
        headers: { 'Auto-Submitted': 'auto-generated' },
      })) as { rejected: unknown[] };
      const refused = sent.rejected.length;
      const count = mail.to.length - refused;
      return {
        kind: 'succeeded',
        message: `${shown} was accepted for ${countOf(count, 'recipient')}${refused === 0 ? '' : `, refused for ${refused}`}`,
      };
    } finally {
      attempt.signal.removeEventListener('abort', close);
      transport.close();
    }
  } catch (error) {
    if (attempt.signal.aborted) {
      return {
        kind: 'interrupted',
        effect: socket === undefined ? 'None' : 'Unknown',
        message: `${shown} was interrupted while being sent`,
      };
    }
    return classifyMailError(error, shown, mail.redact);
  } finally {
    socket?.destroy();
  }
}

/**
 * Chooses the name for EHLO. A pod's host name is not fully qualified. The library would then greet as `[127.0.0.1]`,
 * which many relays reject, so the sender's domain is used instead.
 */
export function chooseGreetingName(host: string, from: string): string {
  const senderDomain = /@([^@>\s]+)>?\s*$/.exec(from)?.[1] ?? '';
  return host.includes('.') ? host : domainToASCII(senderDomain) || host;
}

const describeMail = ({ host, port }: MailServer): string => `the email via ${host}:${port}`;

/** Returns a failure if the email is not allowed, as far as that is known before DNS resolution. */
export function checkMailAllowed(
  server: MailServer,
  policy: MailAttempt['policy'],
  egress: EgressPolicy,
): Extract<MailResult, { kind: 'failed' }> | undefined {
  const refuse = (reason: string, why: string) =>
    ({
      kind: 'failed',
      reason,
      message: `${describeMail(server)} is not allowed: ${why}`,
      effect: 'None',
    }) as const;
  const forbidden = policy?.refuseHost(server.host, server.port);
  if (forbidden !== undefined) return refuse('PolicyRefused', forbidden);
  const refused = egress.refuseHost(server.host, server.port);
  return refused === undefined ? undefined : refuse('EgressRefused', refused);
}

const CERTIFICATE = /certificate|self-signed|SSL routines/i;

/** SMTP 4yz replies are transient and 5yz replies are permanent (RFC 5321, 4.2.1). */
function classifyMailError(error: unknown, shown: string, redact: Redactor): MailResult {
  const chain = causesOf(error);
  const codes = new Set(chain.map(codeOf));
  const responseCode = chain.map(smtpCodeOf).find((code) => code !== undefined);
  const sanitize = (text: string): string => cutText(printable(redact(text)), DETAIL_CHARACTERS, '…');
  const refused = chain.find((link) => link instanceof EgressRefused);
  if (refused !== undefined) {
    return {
      kind: 'failed',
      reason: 'EgressRefused',
      message: `${shown} is not allowed: ${sanitize(refused.message)}`,
      effect: 'None',
    };
  }
  const detail = sanitize(errorMessage(error));
  const isTransient = responseCode !== undefined && responseCode >= 400 && responseCode < 500;
  if (codes.has('EAUTH') && !isTransient) {
    return {
      kind: 'failed',
      reason: 'LoginRefused',
      message: `${shown}: login was refused: ${detail}`,
      effect: 'None',
    };
  }
  // The library replaces the code of a certificate error with its own.
  if (isNonTlsServerError(error)) {
    return {
      kind: 'failed',
      reason: 'TLSError',
      message: `${shown}: the server does not speak TLS on this port; use security StartTLS, or the port that serves TLS`,
      effect: 'None',
    };
  }
  if ((codes.has('ETLS') && !isTransient) || (codes.has('ESOCKET') && CERTIFICATE.test(detail))) {
    return {
      kind: 'failed',
      reason: 'TLSError',
      message: `${shown}: no trusted TLS connection: ${detail}`,
      effect: 'None',
    };
  }
  if (responseCode !== undefined && responseCode >= 500) {
    return {
      kind: 'failed',
      reason: 'MailRefused',
      message: `${shown} was refused: ${detail}`,
      effect: 'None',
    };
  }
  return {
    kind: 'retry',
    reason: responseCode === undefined ? 'Unreachable' : 'MailRefused',
    message: `${shown} was not accepted: ${detail}`,
    // The server may have accepted the email before the connection was lost. A retry uses the same Message-ID.
    round: responseCode === undefined ? 'Unclear' : 'Refused',
  };
}

/** The three-digit SMTP reply code. */
function smtpCodeOf(error: unknown): number | undefined {
  const code = (error as { responseCode?: unknown } | null | undefined)?.responseCode;
  return typeof code === 'number' ? code : undefined;
}
