/** Builds the requests of chat and paging services. Each fits its text to the size that the service accepts. */
import { createHash, createHmac } from 'node:crypto';
import { cutText } from '../../../api/core/text.js';
import { signLark } from './lark.js';

export type MessagingService = 'Slack' | 'Lark' | 'WeCom' | 'DingTalk' | 'Teams' | 'PagerDuty';

export interface ServiceMessage {
  subject: string;
  text: string;
  time: Date;
  /** The same for every attempt. PagerDuty merges events that share it. */
  key: string;
  /** What the message is about, such as `namespace/name`. */
  source: string;
  severity: 'critical' | 'error' | 'warning' | 'info';
}

/** Lark and DingTalk accept 20,000 bytes for the whole request, and Teams a little more. */
const MAX_TEXT_BYTES = 19_000;
const MAX_WECOM_BYTES = 2048;
const MAX_PAGERDUTY_SUMMARY = 1000;
const ELLIPSIS = '…';

/**
 * Builds the request for one attempt. Signatures expire, so each attempt builds its own.
 *
 * @param secret the signing secret for Lark and DingTalk, or the routing key for PagerDuty
 */
export function buildServiceRequest(
  service: MessagingService,
  url: URL,
  message: ServiceMessage,
  secret: string | undefined,
): { url: URL; body: string } {
  const isSignedInUrl = service === 'DingTalk' && secret !== undefined;
  return {
    url: isSignedInUrl ? signDingTalkUrl(url, secret, message.time) : url,
    body: JSON.stringify(buildBody(service, message, secret)),
  };
}

function buildBody(service: MessagingService, message: ServiceMessage, secret: string | undefined): object {
  const text = cutToJsonBytes(message.text, service === 'WeCom' ? MAX_WECOM_BYTES : MAX_TEXT_BYTES);
  switch (service) {
    case 'Slack':
      return { text: message.text };
    case 'Lark':
      return {
        ...(secret !== undefined && signLark(secret, message.time)),
        msg_type: 'text',
        content: { text },
      };
    case 'WeCom':
    case 'DingTalk':
      return { msgtype: 'text', text: { content: text } };
    case 'Teams':
      return buildTeamsCard(message.subject, text);
    case 'PagerDuty':
      return {
        routing_key: secret,
        event_action: 'trigger',
        dedup_key: createHash('sha256').update(message.key).digest('hex'),
        payload: {
          summary: cutText(message.subject, MAX_PAGERDUTY_SUMMARY, ELLIPSIS),
          source: message.source,
          severity: message.severity,
          timestamp: message.time.toISOString(),
          custom_details: { text },
        },
      };
  }
}

/** Teams renders Markdown in a TextBlock but not in a TextRun, so text stays text. */
function buildTeamsCard(subject: string, text: string): object {
  const paragraph = (run: object): object => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', ...run }],
  });
  return {
    type: 'message',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        content: {
          type: 'AdaptiveCard',
          version: '1.2',
          body: [paragraph({ text: subject, weight: 'bolder' }), paragraph({ text })],
        },
      },
    ],
  };
}

/** Unlike Lark, DingTalk uses the secret as the key, counts milliseconds, and expects the signature in the query. */
function signDingTalkUrl(url: URL, secret: string, time: Date): URL {
  const timestamp = String(time.getTime());
  const sign = createHmac('sha256', secret).update(`${timestamp}\n${secret}`).digest('base64');
  const signed = new URL(url);
  signed.searchParams.set('timestamp', timestamp);
  signed.searchParams.set('sign', sign);
  return signed;
}

export const escapeForSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** Lark and WeCom have no escape syntax, so this replaces the angle brackets that their mentions need. */
export const withoutMentions = (text: string): string => text.replaceAll('<', '‹').replaceAll('>', '›');

const jsonBytes = (text: string): number => Buffer.byteLength(JSON.stringify(text)) - '""'.length;

/** Shortens text, with an ellipsis, until it takes at most this many bytes in a JSON string. */
function cutToJsonBytes(text: string, maxBytes: number): string {
  if (jsonBytes(text) <= maxBytes) return text;
  let kept = '';
  let bytes = jsonBytes(ELLIPSIS);
  for (const character of text) {
    bytes += jsonBytes(character);
    if (bytes > maxBytes) break;
    kept += character;
  }
  return kept + ELLIPSIS;
}
