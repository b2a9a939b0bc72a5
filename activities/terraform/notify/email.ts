import { Context } from '@temporalio/activity';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { PinnedTarget } from '../../../api/terraform/run-pin.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';
import { mailPortOf, sendMail, type MailServer } from '../../core/messaging/mail.js';
import { readAccountSecret } from '../account-secrets.js';
import type { TaskDeps } from '../tasks/send.js';
import type { EventFacts } from './event-facts.js';
import type { DeliveryResult } from './exchange.js';
import { buildServiceMessage } from './service-message.js';

/** Makes one attempt to send an event by email. */
export async function sendEventMail(
  { secrets, outgoing }: TaskDeps,
  target: PinnedTarget,
  email: NonNullable<PinnedTarget['email']>,
  facts: EventFacts,
): Promise<DeliveryResult> {
  const { host, security = 'StartTLS', from, to, credentialsSecretRef: ref } = email;
  const signal = Context.current().cancellationSignal;
  const { add, redact } = createSecretRedactor();
  const server: MailServer = { host, port: mailPortOf(email), security, insecure: false };
  if (ref !== undefined) {
    server.credentials = { user: '', pass: '' };
    for (const [field, key] of [
      ['user', 'username'],
      ['pass', 'password'],
    ] as const) {
      const read = await readAccountSecret(secrets, target, {
        key: { ...ref, key },
        what: 'which email.credentialsSecretRef references',
        signal,
        host,
      });
      if (read.kind === 'refused') return { kind: 'failed', message: `${read.reason}: ${read.message}` };
      add(read.text);
      server.credentials[field] = read.text;
    }
  }
  const message = buildServiceMessage('Email', facts, new Date());
  const result = await withBoundedSignal(signal, target.timeoutSeconds * 1000, (bounded) =>
    sendMail({ server, message, from, to, redact }, { signal: bounded }, outgoing.egress),
  );
  signal.throwIfAborted();
  const request = {
    url: `smtp://${host}:${server.port}`,
    headers: { subject: message.subject },
    body: message.text,
  };
  if (result.kind === 'succeeded') return { kind: 'success', request, response: { body: result.message } };
  return { kind: result.kind === 'failed' ? 'failed' : 'again', request, message: result.message };
}
