/** Delivers a notification to a target (T11.3). The outcome never affects the run. */
import { createHmac } from 'node:crypto';
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { cutText } from '../../../api/core/text.js';
import type { PinnedTarget, RunPin } from '../../../api/terraform/run-pin.js';
import { pinnedName } from '../../../api/terraform/run-task.js';
import { checkHeaderName } from '../../core/header-names.js';
import { larkCode } from '../../core/messaging/lark.js';
import { buildServiceRequest, type MessagingService } from '../../core/messaging/requests.js';
import { findServiceRejection } from '../../core/messaging/responses.js';
import { listWebhookSecrets } from '../../core/messaging/webhook-url.js';
import type { ClusterReader } from '../fetch/account.js';
import { postToService, type ServicePostResult } from '../post.js';
import type { DeliveryAnswer, TfMainActivities } from '../../../workflows/terraform/contract/activities.js';
import { readAccountSecret } from '../account-secrets.js';
import type { TaskDeps } from '../tasks/send.js';
import { buildEventFacts, buildWebhookBody, type EventFacts } from './event-facts.js';
import { buildLarkBody } from './lark-card.js';
import { buildServiceMessage, MESSAGING_SERVICES } from './service-message.js';
import { validateNotificationEvent } from './validate-event.js';
import { readRunFacts, toRunFacts } from '../run-facts.js';
import { sendEventMail } from './email.js';
import { describeExchange, type DeliveryResult } from './exchange.js';

type Delivery = Parameters<TfMainActivities['tfDeliver']>[0];
type Redactor = ReturnType<typeof createSecretRedactor>;

const MAX_MESSAGE = 1000;
/** The receiver wants no more deliveries. */
const GONE = 410;
/** Lark error codes that a retry cannot fix: wrong signature, address or keyword. */
const isPermanentLarkCode = (code: number | undefined): boolean =>
  code !== undefined && code >= 19_000 && code < 19_100;

/** Makes one delivery attempt. Throws if a retry may help. */
export async function deliverNotification(deps: TaskDeps, delivery: Delivery): Promise<DeliveryAnswer> {
  const { server, consoleUrl } = deps;
  const notice = await findNotice(server, delivery);
  const pin = notice ?? (await server.pin(delivery.run));
  const target = pin.notifications?.find((each) => pinnedName(pin, each) === delivery.target);
  if (target === undefined)
    return { status: 'failed', errorMessage: `the run has no target ${JSON.stringify(delivery.target)}` };
  const apply = notice === undefined ? await server.apply(delivery.run) : undefined;
  const refusal = validateNotificationEvent(delivery, target, apply);
  if (refusal !== undefined) return { status: 'failed', errorMessage: refusal };
  const run =
    notice === undefined ? await readRunFacts(server, pin, consoleUrl) : toRunFacts(notice, consoleUrl);
  const facts = buildEventFacts(delivery, run, apply);
  const result = await (target.email === undefined
    ? postEvent(deps, target, facts)
    : sendEventMail(deps, target, target.email, facts));
  const attempts = Math.max(delivery.attempt, Context.current().info.attempt);
  await logAttempt(server, { ...delivery, attempt: attempts }, result);
  if (result.kind === 'success') return { status: 'success', responseStatusCode: result.status };
  const { message, status } = result;
  if (result.kind === 'again' && attempts <= target.retryCount)
    throw ApplicationFailure.create({
      message,
      type: 'NotDelivered',
      nextRetryDelay: `${target.retryIntervalSeconds} s`,
    });
  return {
    status: 'failed',
    errorMessage: cutText(message, MAX_MESSAGE, '…'),
    ...(status !== undefined && { responseStatusCode: status }),
  };
}

/** Returns what was known in the queue, for the events that a run sends from there. */
async function findNotice(
  server: TaskDeps['server'],
  { run, event, target }: Delivery,
): Promise<RunPin | undefined> {
  const mayBeQueued =
    event === 'task_created' ||
    ((event === 'task_cancelled' || event === 'task_failed') && (await server.findPin(run)) === undefined);
  const notice = mayBeQueued ? await server.notice(run) : undefined;
  const known = notice?.notifications?.find((each) => pinnedName(notice, each) === target);
  return known?.enabled === true && known.events.includes(event) ? notice : undefined;
}

/** A retry would send the event again, so a failure is only logged. */
async function logAttempt(
  server: TaskDeps['server'],
  { run, target, event, attempt }: Delivery,
  result: DeliveryResult,
): Promise<void> {
  const { request, response } = result;
  const error = result.kind === 'success' ? undefined : result.message;
  try {
    await server.recordDelivery(run, {
      at: new Date().toISOString(),
      target,
      event,
      attempt,
      request,
      response,
      error,
    });
  } catch (cause) {
    Context.current().log.warn('the attempt is missing from the delivery log', { run, target, error: cause });
  }
}

async function postEvent(
  { secrets, outgoing }: TaskDeps,
  target: PinnedTarget,
  facts: EventFacts,
): Promise<DeliveryResult> {
  const signal = Context.current().cancellationSignal;
  const redactor = createSecretRedactor();
  const url = await resolveTargetUrl(target, secrets, redactor, signal);
  if (!(url instanceof URL)) return { kind: 'failed', message: url.message };
  const service = MESSAGING_SERVICES[target.notificationType];
  const key =
    target.secretRef &&
    (await readAccountSecret(secrets, target, {
      key: target.secretRef,
      signal,
      ...(service === 'PagerDuty'
        ? { what: 'which is the routing key', host: url.hostname }
        : { what: 'which is used to sign notifications' }),
    }));
  if (key?.kind === 'refused') return { kind: 'failed', message: `${key.reason}: ${key.message}` };
  if (key !== undefined) redactor.add(key.text);
  const request = buildRequest(service, url, facts, key?.text);
  redactor.add(request.url.searchParams.get('sign') ?? '');
  const headers =
    service === undefined
      ? webhookHeaders(target, facts, { key: key?.text, body: request.body })
      : new Map<string, string>();
  if (!(headers instanceof Map)) return { kind: 'failed', message: headers.message };
  headers.set('content-type', 'application/json; charset=utf-8');
  headers.set('user-agent', 'drover');
  // A receiver may echo the request.
  for (const value of [
    ...Object.values(target.customHeaders ?? {}),
    ...listWebhookSecrets(url),
    headers.get('x-iac-signature') ?? '',
  ])
    redactor.add(value);
  const sent = { ...request, headers, timeoutMs: target.timeoutSeconds * 1000 };
  const answer = await postToService(sent, outgoing, { signal, redact: redactor.redact });
  return { ...classifyResponse(answer, service), ...describeExchange(sent, answer, redactor.redact) };
}

function buildRequest(
  service: MessagingService | undefined,
  url: URL,
  facts: EventFacts,
  secret: string | undefined,
): { url: URL; body: string } {
  const now = new Date();
  if (service === undefined) return { url, body: buildWebhookBody(facts, now) };
  if (service === 'Lark') return { url, body: buildLarkBody(facts, secret, now) };
  return buildServiceRequest(service, url, buildServiceMessage(service, facts, now), secret);
}

function classifyResponse(answer: ServicePostResult, service: MessagingService | undefined): DeliveryResult {
  switch (answer.kind) {
    case 'refused':
      return { kind: 'failed', message: `${answer.reason}: ${answer.message}` };
    case 'broken':
      return { kind: 'again', message: answer.message };
    case 'answered': {
      const { status, text, message } = answer;
      if (status < 200 || status > 299)
        return { kind: status === GONE ? 'failed' : 'again', message, status };
      const rejection = service && findServiceRejection(service, text);
      if (rejection === undefined) return { kind: 'success', status };
      const mayRetry = service === 'Lark' ? !isPermanentLarkCode(larkCode(text)) : rejection.isTemporary;
      return { kind: mayRetry ? 'again' : 'failed', message: `${message}; ${rejection.expected}`, status };
    }
  }
}

/** Sets the custom headers first and Drover's headers last, so that a custom header cannot forge the signature. */
export function webhookHeaders(
  { customHeaders = {} }: PinnedTarget,
  { event }: { event: string },
  { key, body }: { key: string | undefined; body: string },
): Map<string, string> | { message: string } {
  const headers = new Map<string, string>();
  for (const [written, value] of Object.entries(customHeaders)) {
    const name = written.toLowerCase();
    if (checkHeaderName(name) !== undefined || name === 'host')
      return { message: `InvalidHeader: customHeaders may not set ${JSON.stringify(written)}` };
    headers.set(name, value);
  }
  headers.set('x-iac-event', event);
  headers.delete('x-iac-signature');
  if (key !== undefined)
    headers.set('x-iac-signature', `sha256=${createHmac('sha256', key).update(body).digest('hex')}`);
  return headers;
}

/** Resolves the target's URL. A bot URL is a credential, so its path and query are redacted. */
export async function resolveTargetUrl(
  target: PinnedTarget,
  secrets: ClusterReader,
  redactor: Redactor,
  signal: AbortSignal,
): Promise<URL | { message: string }> {
  const { endpointUrl, endpointUrlFrom, notificationType } = target;
  const read =
    endpointUrlFrom &&
    (await readAccountSecret(secrets, target, {
      key: endpointUrlFrom,
      what: 'which endpointUrlFrom references',
      signal,
    }));
  if (read?.kind === 'refused') return { message: `${read.reason}: ${read.message}` };
  const text = (read?.text ?? endpointUrl ?? '').trim();
  const isUrl = /^https?:\/\//.test(text) && URL.canParse(text);
  if (!isUrl)
    return { message: `InvalidURL: the address of target ${target.name} is not an http or https URL` };
  const url = new URL(text);
  url.hash = '';
  const isChat = notificationType !== 'webhook' && notificationType !== 'pagerduty';
  if (read !== undefined || isChat) for (const part of [text, ...listWebhookSecrets(url)]) redactor.add(part);
  return url;
}
