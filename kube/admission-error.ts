/** Reads the API server's messages about Drover's admission webhooks, which the bridge serves. */
import { GROUP } from '../api/core/group.js';
import type { KubeError } from './error.js';

const isDroverWebhook = (webhook: string): boolean =>
  webhook.endsWith(`.${GROUP}`) || webhook.endsWith('.drover.dev');

const DENIAL = /^admission webhook "([^"]*)" denied the request: (.*)$/s;
const CALL_FAILED = /failed calling webhook "([^"]*)": (.*)$/s;

/** Returns undefined unless a webhook has denied the request. */
export function parseDenial({ message }: KubeError): { webhook: string; why: string } | undefined {
  const [, webhook, why = ''] = DENIAL.exec(message) ?? [];
  return webhook === undefined ? undefined : { webhook, why };
}

/** Extracts the reason for a denial by Drover, without the API server's prefix. */
export function parseDroverDenial(error: KubeError): string | undefined {
  const denial = parseDenial(error);
  return denial !== undefined && isDroverWebhook(denial.webhook) ? denial.why : undefined;
}

/** Extracts why the API server could not call the webhook. Returns undefined for other errors. */
export function parseWebhookCallFailure({ message }: KubeError): string | undefined {
  const [, webhook = '', why = ''] = CALL_FAILED.exec(message) ?? [];
  return isDroverWebhook(webhook) ? why.replace(/^failed to call webhook: /, '') : undefined;
}
