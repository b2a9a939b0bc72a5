import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { NotifyAction } from '../../../../api/plan/types.js';
import type { RunIdentity } from '../../../../workflows/plan/contract.js';
import { cutText } from '../../../../api/core/text.js';
import { signLark } from '../../../core/lark.js';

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
}

/** Chat services accept at most about 30 KB. */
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
  scope: RenderScope,
  run: RunIdentity,
): Pick<NotifyMessage, 'subject' | 'text'> {
  const values =
    notify.type === 'Slack' || notify.type === 'Lark'
      ? mapScopeValues(scope, escapeForChat[notify.type])
      : scope;
  const subject = renderString(notify.subject || DEFAULT_SUBJECT, scope);
  const fallback = `${DEFAULT_SUBJECT} in namespace ${run.namespace} (${run.runMode})`;
  return {
    subject: cutText(subject.replace(/\s+/g, ' ').trim(), SUBJECT_CHARACTERS, '…'),
    text: cutText(renderString(notify.template || fallback, values), TEXT_CHARACTERS, '…'),
  };
}

/** Escapes a value so that the chat service treats it as plain text. */
const escapeForChat = {
  Slack: (text: string): string =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
  // Lark has no escape syntax, so angle brackets are replaced to prevent `<at …>` tags.
  Lark: (text: string): string => text.replaceAll('<', '‹').replaceAll('>', '›'),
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
const eventData = ({ subject, text, run, action }: NotifyMessage): Record<string, unknown> => ({
  subject,
  text,
  action,
  plan: run.plan.name,
  execution: run.name,
  namespace: run.namespace,
  operation: run.operation,
  runMode: run.runMode,
  ...(run.mode !== undefined && { mode: run.mode }),
});

/** Builds the HTTP body of a notification, and its media type. */
export function buildNotifyBody(
  type: Exclude<NotifyAction['type'], 'Email'>,
  message: NotifyMessage,
  signingSecret?: string,
): { contentType: string; body: string } {
  const json = (value: unknown): { contentType: string; body: string } => ({
    contentType: 'application/json; charset=utf-8',
    body: JSON.stringify(value),
  });
  switch (type) {
    case 'Webhook':
      return json({ id: message.key, time: message.time.toISOString(), ...eventData(message) });
    case 'CloudEvents':
      return {
        contentType: 'application/cloudevents+json; charset=utf-8',
        body: JSON.stringify({
          specversion: '1.0',
          id: message.key,
          source: `/clusters/${message.run.cluster}/namespaces/${message.run.namespace}/drplanexecutions/${message.run.name}`,
          type: 'com.tencent.bkbcs.dr.notification',
          subject: message.subject,
          time: message.time.toISOString(),
          datacontenttype: 'application/json',
          data: eventData(message),
        }),
      };
    case 'Slack':
      return json({ text: message.text });
    case 'Lark':
      return json({
        ...(signingSecret !== undefined && signLark(signingSecret, message.time)),
        msg_type: 'text',
        content: { text: message.text },
      });
  }
}
