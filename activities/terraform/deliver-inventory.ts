/** Sends a workspace's next inventory to its webhook (T31.4, T31.5). */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { createSecretRedactor } from '../../api/core/redact.js';
import { cutText } from '../../api/core/text.js';
import { MAX_STATE_BYTES } from '../../api/terraform/bounds.js';
import {
  inventoryOutboxPath,
  type InventoryAttempt,
  type InventoryOutbox,
} from '../../api/terraform/state/inventory.js';
import type { PinnedTarget } from '../../api/terraform/run-pin.js';
import type { InventoryDelivery } from '../../workflows/terraform/contract/inventory.js';
import type { OutboundDeps } from '../core/http-exchange.js';
import { readAccountSecret } from './account-secrets.js';
import type { ClusterReader } from './fetch/account.js';
import type { IacServer } from './iac-server.js';
import { resolveTargetUrl, webhookHeaders } from './notify/deliver.js';
import { postToService } from './post.js';

export interface InventoryDeps {
  server: Pick<IacServer, 'requests'>;
  secrets: ClusterReader;
  outgoing: OutboundDeps;
}

const MAX_MESSAGE = 1000;

/** Makes one attempt. Every failure is retried, because a user can fix its cause and no inventory may be skipped. */
export async function deliverInventory(
  deps: InventoryDeps,
  { workspace, sequence }: InventoryDelivery,
): Promise<void> {
  const { requests } = deps.server;
  const { target, next } = await requests.json<InventoryOutbox>('GET', inventoryOutboxPath(workspace));
  if (target === undefined || next?.sequence !== sequence) return;
  const path = inventoryOutboxPath(workspace, sequence);
  const body = (await requests.bytes(path, MAX_STATE_BYTES)).toString('utf8');
  const failure = await postInventory(deps, target, { id: next.id, body });
  const attempt: InventoryAttempt =
    failure === undefined
      ? { kind: 'delivered' }
      : { kind: 'failed', message: cutText(failure, MAX_MESSAGE, '…') };
  await requests.json('POST', path, attempt);
  if (attempt.kind === 'delivered') return;
  throw ApplicationFailure.create({
    message: attempt.message,
    type: 'NotDelivered',
    nextRetryDelay: `${target.retryIntervalSeconds} s`,
  });
}

/** @returns why the webhook did not accept the inventory, or undefined if it did */
async function postInventory(
  { secrets, outgoing }: InventoryDeps,
  target: PinnedTarget,
  { id, body }: { id: string; body: string },
): Promise<string | undefined> {
  const signal = Context.current().cancellationSignal;
  const redactor = createSecretRedactor();
  const url = await resolveTargetUrl(target, secrets, redactor, signal);
  if (!(url instanceof URL)) return url.message;
  if (target.secretRef === undefined)
    return `target ${target.name} has no secretRef to sign inventories with`;
  const what = 'which is used to sign inventories';
  const key = await readAccountSecret(secrets, target, { key: target.secretRef, signal, what });
  if (key.kind === 'refused') return `${key.reason}: ${key.message}`;
  redactor.add(key.text);
  const headers = webhookHeaders(target, { event: 'inventory' }, { key: key.text, body });
  if (!(headers instanceof Map)) return headers.message;
  headers.set('content-type', 'application/json; charset=utf-8');
  headers.set('user-agent', 'drover');
  headers.set('idempotency-key', id);
  const request = { url, headers, body, timeoutMs: target.timeoutSeconds * 1000 };
  const answer = await postToService(request, outgoing, { signal, redact: redactor.redact });
  if (answer.kind === 'refused') return `${answer.reason}: ${answer.message}`;
  return answer.kind === 'answered' && answer.status >= 200 && answer.status < 300
    ? undefined
    : answer.message;
}
