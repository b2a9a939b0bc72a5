import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { NotifyAction } from '../../../../api/plan/types.js';
import type { RunIdentity } from '../../../../workflows/plan/contract.js';
import { cutText } from '../../../../api/core/text.js';
import { buildServiceRequest, escapeForSlack, withoutMentions } from '../../../core/messaging/requests.js';

/** A notification and the run that it is about. */
export interface NotifyMessage {
  subject: string;
  text: string;
  /** The idempotency key. It is the same for every attempt of a round, so that receivers can drop duplicates. */
  key: string;
  time: Date;
  run: RunIdentity;
  /** Name of the action that sends it. */
  action: string;
  /** Set for a plan's notification. If it is about the plan itself, the run has no name. */
  event?: string | undefined;
}

/** Services that limit a message in bytes shorten it further. */
export const TEXT_CHARACTERS = 8000;
const SUBJECT_CHARACTERS = 200;
const DEFAULT_SUBJECT = '{{ .operation }} of {{ .planName }}: {{ .executionName }}';

/**
 * Renders the subject and text. Values sent to a chat are escaped, so only the template itself can add formatting,
 * links or mentions.
 *
 * @throws RenderError for bad placeholders
 */
export function renderNotifyMessage(
  notify: NotifyAction,
  given: RenderScope,
  run: RunIdentity,
): Pick<NotifyMessage, 'subject' | 'text'> {
  const scope: RenderScope = { ...given, allowsExcerpts: true };
  const escape = ESCAPES[notify.type];
  const values = escape === undefined ? scope : mapScopeValues(scope, escape);
  const subject = renderString(notify.subject || DEFAULT_SUBJECT, scope);
  const fallback = `${DEFAULT_SUBJECT} in namespace ${run.namespace} (${run.runMode})`;
  const mark = run.fence === undefined ? '' : '[DRILL] ';
  return {
    subject: cutText(mark + subject.replace(/\s+/g, ' ').trim(), SUBJECT_CHARACTERS, '…'),
    text: cutText(mark + renderString(notify.template || fallback, values), TEXT_CHARACTERS, '…'),
  };
}

/** Escapes a value so that the chat service treats it as plain text. */
const ESCAPES: Partial<Record<NotifyAction['type'], (text: string) => string>> = {
  Slack: escapeForSlack,
  Lark: withoutMentions,
  WeCom: withoutMentions,
};

function mapScopeValues(scope: RenderScope, change: (text: string) => string): RenderScope {
  const walk = (value: unknown): unknown => {
    if (typeof value === 'string') return change(value);
    if (Array.isArray(value)) return value.map(walk);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, walk(item)]));
  };
  return {
    ...scope,
    params: walk(scope.params) as RenderScope['params'],
    outputs: walk(scope.outputs) as RenderScope['outputs'],
  };
}

/** The fields included in every machine-readable message. */
const eventData = ({ subject, text, run, action, event }: NotifyMessage): Record<string, unknown> => ({
  subject,
  text,
  action,
  ...(event !== undefined && { event }),
  plan: run.plan.name,
  execution: run.name,
  namespace: run.namespace,
  operation: run.operation,
  runMode: run.runMode,
  ...(run.mode !== undefined && { mode: run.mode }),
});

const JSON_TYPE = 'application/json; charset=utf-8';

/**
 * Builds the HTTP request of a notification.
 *
 * @param secret the signing secret or routing key
 */
export function buildNotifyRequest(
  { type, pagerDuty }: NotifyAction & { type: Exclude<NotifyAction['type'], 'Email'> },
  url: URL,
  message: NotifyMessage,
  secret: string | undefined,
): { url: URL; contentType: string; body: string } {
  const json = (value: unknown) => ({ url, contentType: JSON_TYPE, body: JSON.stringify(value) });
  switch (type) {
    case 'Webhook':
      return json({ id: message.key, time: message.time.toISOString(), ...eventData(message) });
    case 'CloudEvents':
      return {
        url,
        contentType: 'application/cloudevents+json; charset=utf-8',
        body: JSON.stringify({
          specversion: '1.0',
          id: message.key,
          source: `/clusters/${message.run.cluster}/namespaces/${message.run.namespace}/${message.run.name === '' ? `drplans/${message.run.plan.name}` : `drplanexecutions/${message.run.name}`}`,
          type: 'com.tencent.bkbcs.dr.notification',
          subject: message.subject,
          time: message.time.toISOString(),
          datacontenttype: 'application/json',
          data: eventData(message),
        }),
      };
    default: {
      const source = `${message.run.namespace}/${message.run.name || message.run.plan.name}`;
      const severity = pagerDuty?.severity ?? 'critical';
      return {
        contentType: JSON_TYPE,
        ...buildServiceRequest(type, url, { ...message, source, severity }, secret),
      };
    }
  }
}
