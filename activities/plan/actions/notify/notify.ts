import { untraced } from '../../../../api/core/trace-context.js';
import type { TraceRequest } from '../../../../api/core/trace-context.js';
import { createSecretRedactor } from '../../../../api/core/redact.js';
import { isChatType } from '../../../../api/plan/actions/notify.js';
import { renderString, renderUrl } from '../../../../api/plan/template/render.js';
import type { NotifyAction } from '../../../../api/plan/types.js';
import type { EgressPolicy } from '../../../core/egress.js';
import { egressFinding, untriedFinding } from '../../../core/finding.js';
import type { PreflightFinding } from '../../../core/finding.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult, PreflightHandler } from '../../attempt/handler.js';
import { withoutResponseBody } from '../../secrets/hide-response.js';
import { evaluateStatus, reportResponse } from '../http/http-response.js';
import { sendFollowingRedirects } from '../http/http-send.js';
import { checkRequestAllowed } from '../http/http-send.js';
import type { HttpSendPlan } from '../http/http-send.js';
import type { OutboundDeps } from '../../../core/http-exchange.js';
import { findServiceRejection } from '../../../core/messaging/responses.js';
import { listWebhookSecrets } from '../../../core/messaging/webhook-url.js';
import { readSecretHeaders } from '../http/http-request.js';
import { checkMailAllowed, mailPortOf, sendMail } from '../../../core/messaging/mail.js';
import type { Mail, MailServer } from '../../../core/messaging/mail.js';
import { buildNotifyRequest, renderNotifyMessage } from './notify-message.js';
import type { NotifyMessage } from './notify-message.js';
import { readSecretKey } from '../../../core/secrets.js';
import type { SecretKey } from '../../../core/secrets.js';
import { secretReaderOf } from '../../secrets/action-secrets.js';

type Failed = Extract<AttemptResult, { kind: 'failed' }>;
type Secrets = ReturnType<typeof createSecretRedactor>;

export function createNotifyHandler(
  egress: EgressPolicy,
  traceRequest: TraceRequest = untraced,
): PreflightHandler {
  return {
    run: (attempt) => run(attempt, { egress, traceRequest }),
    inspect: (attempt, { listsUnknown }) => preflightMessage(attempt, egress, listsUnknown),
    undo: () =>
      Promise.resolve({
        kind: 'skipped',
        reason: 'NothingToUndo',
        message: 'a sent message cannot be undone',
      }),
    settle: () =>
      Promise.resolve({
        kind: 'failed',
        reason: 'Interrupted',
        message: 'it is unknown whether the message was delivered',
        effect: 'Unknown',
      }),
  };
}

async function run(attempt: Attempt, outgoing: OutboundDeps): Promise<AttemptResult> {
  const prepared = await prepare(attempt);
  if (prepared.kind === 'failed') return prepared;
  const result =
    prepared.kind === 'mail'
      ? await sendTrackedMail(prepared.mail, attempt, outgoing.egress)
      : await post(prepared, attempt, outgoing);
  // The receiver's response is not exposed as outputs. The message reports what matters from it.
  if ('outputs' in result) delete result.outputs;
  return result;
}

async function sendTrackedMail(mail: Mail, attempt: Attempt, egress: EgressPolicy): Promise<AttemptResult> {
  const endCall = attempt.beginCall?.({ kind: 'Host', name: `${mail.server.host}:${mail.server.port}` });
  const result = await sendMail(mail, attempt, egress);
  if (result.kind === 'retry' && result.reason === 'Unreachable')
    endCall?.({ kind: 'failed', cause: result.message });
  else endCall?.({ kind: result.kind === 'interrupted' ? 'abandoned' : 'answered' });
  return result;
}

/** Returns a failure if the action's message cannot be sent, as far as that is known before DNS resolution. */
async function checkMessageAllowed(attempt: Attempt, egress: EgressPolicy): Promise<Failed | undefined> {
  const prepared = await prepare(attempt);
  switch (prepared.kind) {
    case 'failed':
      return prepared;
    case 'mail':
      return checkMailAllowed(prepared.mail.server, attempt.policy, egress);
    case 'post':
      return checkRequestAllowed(prepared.sending, attempt.policy, egress);
  }
}

async function preflightMessage(
  attempt: Attempt,
  egress: EgressPolicy,
  listsUnknown: boolean,
): Promise<PreflightFinding> {
  const refused = await checkMessageAllowed(attempt, egress);
  return refused === undefined
    ? untriedFinding('the message is not sent during preflight')
    : egressFinding(refused, listsUnknown);
}

type Prepared =
  | { kind: 'mail'; mail: Mail }
  | { kind: 'post'; type: Posted['type']; sending: HttpSendPlan }
  | Failed;

/** Renders the message and resolves its destination. */
async function prepare(attempt: Attempt): Promise<Prepared> {
  const { action, scope, task, key } = attempt;
  const { notify } = action;
  if (notify === undefined) return refuseAction('InvalidAction', 'the action has no "notify" block');
  const message: NotifyMessage = {
    ...renderNotifyMessage(notify, scope, task.run),
    key,
    time: new Date(),
    run: task.run,
    action: task.name,
    event: attempt.event,
  };
  const secrets = createSecretRedactor();
  return notify.type === 'Email'
    ? prepareMail(notify, message, secrets, attempt)
    : preparePost({ ...notify, type: notify.type }, message, secrets, attempt);
}

type Posted = NotifyAction & { type: Exclude<NotifyAction['type'], 'Email'> };

async function preparePost(
  notify: Posted,
  message: NotifyMessage,
  secrets: Secrets,
  attempt: Attempt,
): Promise<Prepared> {
  const url = await readUrl(notify, secrets, attempt);
  if (!(url instanceof URL)) return url;
  const own = await readSecretHeaders(notify.headersFrom ?? [], url, attempt, secrets);
  if ('kind' in own) return own;
  const routingKey = notify.pagerDuty?.routingKeySecretRef;
  // Only the routing key leaves the worker, so only its Secret can restrict the host.
  const secret = await (routingKey === undefined
    ? readOptionalSecret(notify.signingSecretRef, 'used to sign the message', secrets, attempt)
    : readOptionalSecret(routingKey, 'used as the routing key', secrets, attempt, url.hostname));
  if (typeof secret === 'object') return secret;
  const { contentType, body, url: target } = buildNotifyRequest(notify, url, message, secret);
  secrets.add(target.searchParams.get('sign') ?? '');
  const headers = new Map([
    ['user-agent', 'drover'],
    ['content-type', contentType],
    ['idempotency-key', message.key],
    ...own.headers,
  ]);
  const request = {
    method: 'POST',
    url: target,
    headers,
    ownHeaders: new Set(own.headers.keys()),
    body,
    insecure: notify.insecureSkipVerify === true,
  };
  const isSuccess = (status: number): boolean => status >= 200 && status <= 299;
  return { kind: 'post', type: notify.type, sending: { request, redact: secrets.redact, isSuccess } };
}

async function post(
  { type, sending }: Extract<Prepared, { kind: 'post' }>,
  attempt: Attempt,
  outgoing: OutboundDeps,
): Promise<AttemptResult> {
  const sent = await sendFollowingRedirects(sending, attempt, outgoing);
  if (sent.kind !== 'answered') return sent;
  const report = reportResponse(sent.response, { redact: sending.redact, hidesSuccess: true });
  const result = withoutResponseBody(evaluateStatus(sent, report, sending.isSuccess), attempt);
  if (result.kind !== 'succeeded' || type === 'Webhook' || type === 'CloudEvents') return result;
  const rejection = findServiceRejection(type, report.outputs.httpResponse?.body ?? '');
  if (rejection === undefined) return result;
  const failure = {
    reason: `${type}Refused`,
    message: `${sent.shown} returned ${report.answer}; ${rejection.expected}`,
  };
  return rejection.isTemporary
    ? { kind: 'retry', ...failure, round: 'Refused' }
    : { kind: 'failed', ...failure, effect: 'None' };
}

async function readUrl(notify: Posted, secrets: Secrets, attempt: Attempt): Promise<URL | Failed> {
  const { url: written, urlFrom, type } = notify;
  if (written !== undefined) {
    const url = new URL(renderUrl(written, attempt.scope));
    if (isChatType(type)) redactUrl(url, secrets);
    return url;
  }
  if (urlFrom === undefined)
    return refuseAction('InvalidAction', 'the action has neither notify.url nor notify.urlFrom');
  const read = await readSecretKey(
    urlFrom.secretKeyRef,
    'referenced by notify.urlFrom',
    secretReaderOf(attempt),
  );
  if ('kind' in read) return read;
  const where = `key "${urlFrom.secretKeyRef.key}" of Secret ${attempt.task.run.plan.namespace}/${urlFrom.secretKeyRef.name}`;
  let url: URL;
  try {
    url = new URL(read.text.trim());
  } catch {
    return refuseAction('InvalidURL', `${where} is not a URL`);
  }
  if (url.protocol !== 'https:' && url.protocol !== 'http:') {
    return refuseAction('InvalidURL', `${where} is not an http or https URL`);
  }
  if (url.username !== '' || url.password !== '') {
    return refuseAction(
      'InvalidURL',
      `${where} contains a user name or password; pass them as a header in notify.headersFrom`,
    );
  }
  secrets.add(read.text.trim());
  redactUrl(url, secrets);
  return url;
}

function redactUrl(url: URL, secrets: Secrets): void {
  url.hash = '';
  for (const part of listWebhookSecrets(url)) secrets.add(part);
}

async function prepareMail(
  notify: NotifyAction,
  message: NotifyMessage,
  secrets: Secrets,
  attempt: Attempt,
): Promise<Prepared> {
  const { email } = notify;
  if (email === undefined) return refuseAction('InvalidAction', 'the action has no "notify.email" block');
  const { scope } = attempt;
  const addresses = [email.from, ...email.to].map((address) => renderString(address, scope));
  const bad = addresses.find((address) => /[\r\n]/.test(address) || !address.includes('@'));
  if (bad !== undefined) {
    return refuseAction('InvalidAddress', `${JSON.stringify(bad.slice(0, 100))} is not an email address`);
  }
  const server: MailServer = {
    host: renderString(email.host, scope),
    port: mailPortOf(email),
    security: email.security ?? 'StartTLS',
    insecure: notify.insecureSkipVerify === true,
  };
  const ref = email.credentialsSecretRef;
  if (ref !== undefined) {
    const what = 'referenced by notify.email.credentialsSecretRef';
    const user = await readOptionalSecret({ ...ref, key: 'username' }, what, secrets, attempt, server.host);
    const pass = await readOptionalSecret({ ...ref, key: 'password' }, what, secrets, attempt, server.host);
    if (typeof user === 'object') return user;
    if (typeof pass === 'object') return pass;
    server.credentials = { user: user ?? '', pass: pass ?? '' };
  }
  const [from = '', ...to] = addresses;
  return { kind: 'mail', mail: { server, message, from, to, redact: secrets.redact } };
}

async function readOptionalSecret(
  ref: SecretKey | undefined,
  what: string,
  secrets: Secrets,
  attempt: Attempt,
  host?: string,
): Promise<string | undefined | Failed> {
  if (ref === undefined) return undefined;
  const read = await readSecretKey(ref, what, { ...secretReaderOf(attempt), host });
  if ('kind' in read) return read;
  secrets.add(read.text);
  return read.text;
}
