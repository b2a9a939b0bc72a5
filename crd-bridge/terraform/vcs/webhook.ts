/** Handles a webhook delivery, in the order that reveals nothing to a sender without the secret (T24.4, T24.5). */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { parseJson } from '../../../api/core/json.js';
import { cutText, printable } from '../../../api/core/text.js';
import { FAILURE_EVENT, warningEvent } from '../../../api/core/warning.js';
import { isSameRepository, toBranchName } from '../../../api/terraform/source/git-url.js';
import { MAX_PENDING_DELIVERIES, MAX_TRACKED, type VcsDelivery } from '../../../api/terraform/schema/vcs.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { readTextBody, requestUrl } from '../../../runtime/http-server.js';
import type { JsonHandler, JsonReply } from '../../core/json-endpoint.js';
import { refOf } from '../../core/object-ref.js';
import type { IacDeps } from '../types.js';
import { isSameDelivery, readBranchStatus } from './branch-status.js';
import { parseVcsEvent, type VcsEvent } from './events.js';
import { explainIgnoredPullRequest } from './pull-requests.js';
import { isAuthentic, WEBHOOK_HEADERS } from './signatures.js';
import type { WebhookSecretReader } from './webhook-secrets.js';

export interface WebhookDeps extends Pick<IacDeps, 'caches' | 'events' | 'log' | 'writer'> {
  readSecret: WebhookSecretReader;
  /** Returns the reason why the bridge may not act yet, if there is one. */
  whyUnavailable: () => string | undefined;
}

interface Delivery {
  headers: IncomingHttpHeaders;
  body: string;
}

const MAX_BODY_MIB = 5;
const ROUTE = /^\/vcs\/v1\/([a-z0-9][a-z0-9-]{0,62})$/;
const USAGE = 'use POST /vcs/v1/NAMESPACE';

const reply = (status: number, reason: string, message: string): JsonReply => ({ status, reason, message });

export const createWebhookHandler =
  (deps: WebhookDeps): JsonHandler =>
  async (request) => {
    const [, namespace] = ROUTE.exec(requestUrl(request).pathname) ?? [];
    if (namespace === undefined) return reply(404, 'NotFound', `unknown path; ${USAGE}`);
    if (request.method !== 'POST')
      return reply(405, 'MethodNotAllowed', `the method is ${request.method}; ${USAGE}`);
    try {
      const answer = await handleDelivery(deps, namespace, request);
      deps.log.info({ namespace, status: answer.status, reason: answer.reason }, 'received a git webhook');
      return answer;
    } catch (error) {
      deps.log.warn({ namespace, err: error }, 'could not handle a git webhook');
      return reply(
        503,
        'Unavailable',
        "the delivery was not recorded; see the bridge's log, and send it again",
      );
    }
  };

async function handleDelivery(
  deps: WebhookDeps,
  namespace: string,
  request: IncomingMessage,
): Promise<JsonReply> {
  const unavailable = deps.whyUnavailable();
  if (unavailable !== undefined) return reply(503, 'Unavailable', `${unavailable}; send the delivery again`);
  const body = await readTextBody(request, MAX_BODY_MIB * 1024 ** 2);
  if (body === undefined)
    return reply(
      413,
      'TooLarge',
      `the body exceeds ${MAX_BODY_MIB} MiB; set spec.vcs.pollInterval to catch such pushes`,
    );
  const delivery = { headers: request.headers, body };
  const workspaces = await listAuthenticated(deps, namespace, delivery);
  const provider = workspaces[0]?.spec.vcs?.provider;
  if (provider === undefined)
    return reply(
      401,
      'BadSignature',
      `the signature matches no workspace in namespace "${namespace}"; give the webhook the secret in spec.vcs.webhookSecretRef, and check spec.vcs.provider and the workspace's Events`,
    );
  const type = String(request.headers[WEBHOOK_HEADERS[provider].event] ?? '');
  const event = parseVcsEvent(provider, type, readPayload(delivery));
  switch (event.kind) {
    case 'invalid':
      return reply(400, 'InvalidBody', event.message);
    case 'ignored':
      return reply(200, 'Ignored', event.why);
    case 'change':
      return routeChange(deps, workspaces, event);
  }
}

/** GitHub's default content type is a form with one field. */
const readPayload = ({ headers, body }: Delivery): unknown =>
  parseJson(
    headers['content-type']?.startsWith('application/x-www-form-urlencoded') === true
      ? (new URLSearchParams(body).get('payload') ?? '')
      : body,
  );

/** Returns the workspaces whose own secret authenticates the delivery. */
async function listAuthenticated(
  deps: WebhookDeps,
  namespace: string,
  delivery: Delivery,
): Promise<Workspace[]> {
  // The workspaces of a monorepo share a secret, and the body is hashed only once for it.
  const verdicts = new Map<string, boolean>();
  const found: Workspace[] = [];
  for (const workspace of deps.caches.workspaces.list()) {
    const { provider, webhookSecretRef } = workspace.spec.vcs ?? {};
    if (
      workspace.metadata.namespace !== namespace ||
      provider === undefined ||
      webhookSecretRef === undefined
    )
      continue;
    if (delivery.headers[WEBHOOK_HEADERS[provider].signature] === undefined) continue;
    const secret = await deps.readSecret(workspace);
    if (secret.kind === 'unreadable') {
      recordWarning(deps, workspace, 'WebhookSecretUnreadable', secret.message);
      continue;
    }
    const id = `${provider} ${secret.text}`;
    verdicts.set(id, verdicts.get(id) ?? isAuthentic(provider, delivery, secret.text));
    if (verdicts.get(id) === true) found.push(workspace);
  }
  return found;
}

function recordWarning(
  { events }: WebhookDeps,
  workspace: Workspace,
  reason: 'ForkIgnored' | 'WebhookSecretUnreadable',
  message: string,
): void {
  events.record(workspace, {
    type: reason === 'ForkIgnored' ? warningEvent(reason) : FAILURE_EVENT,
    reason,
    action: 'Receive',
    message,
    key: message,
  });
}

const quote = (text: string): string => JSON.stringify(cutText(printable(text), 300, '…'));

async function routeChange(
  deps: WebhookDeps,
  workspaces: readonly Workspace[],
  { repositoryUrls, branch, revision, isClosed }: Extract<VcsEvent, { kind: 'change' }>,
): Promise<JsonReply> {
  const ofRepository = workspaces.filter(({ spec }) =>
    repositoryUrls.some((url) => isSameRepository(url, spec.configuration.git?.url ?? '')),
  );
  if (ofRepository.length === 0)
    return reply(
      422,
      'OtherRepository',
      `the delivery is for ${quote(repositoryUrls[0] ?? '')}, but no workspace with this secret has that host and path in spec.configuration.git.url; correct the URL or remove the webhook`,
    );
  const following = ofRepository.filter(
    ({ metadata, spec }) =>
      toBranchName(spec.configuration.git?.ref ?? '') === branch && metadata.deletionTimestamp === undefined,
  );
  const replies = await Promise.all(
    following.map((workspace) => (isClosed ? recordClosing : recordDelivery)(deps, workspace, revision)),
  );
  // The highest status is a failure if there is one, and otherwise an acceptance.
  const [first = reply(200, 'Ignored', `no workspace follows the branch ${quote(branch)}`)] =
    replies.toSorted((one, other) => other.status - one.status);
  return replies.length > 1 ? { ...first, message: replies.map(({ message }) => message).join('; ') } : first;
}

/** Stores the delivery in status before it is acknowledged, because most providers never send it again. */
async function recordDelivery(
  deps: WebhookDeps,
  workspace: Workspace,
  revision: VcsDelivery,
): Promise<JsonReply> {
  const about = (what: string): string => `workspace "${workspace.metadata.name}": ${what}`;
  const ignored = explainIgnoredPullRequest(workspace.spec.vcs, revision);
  if (ignored !== undefined) {
    if (revision.pullRequest?.isFork === true) recordWarning(deps, workspace, 'ForkIgnored', ignored);
    return reply(200, 'Ignored', about(ignored));
  }
  let answer = reply(200, 'Ignored', about('it has been deleted'));
  const project = (current: Workspace): object | undefined => {
    // Without the count of failures, the next check starts at once.
    const { pending = [], failures: _, ...known } = readBranchStatus(current);
    if (pending.some((each) => isSameDelivery(each, revision))) {
      answer = reply(200, 'Duplicate', about('the commit is already waiting for its check'));
      return undefined;
    }
    if (pending.length >= MAX_PENDING_DELIVERIES) {
      answer = reply(
        503,
        'QueueFull',
        about(`${pending.length} deliveries are waiting; see its condition VcsReady`),
      );
      return undefined;
    }
    answer = reply(202, 'Accepted', about('a run starts if the commit is new and touches its paths'));
    const closed = known.closed?.filter((number) => number !== revision.pullRequest?.number);
    return { ...current.status, vcs: { ...known, closed, pending: [...pending, revision] } };
  };
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), project, { confirm: true });
  return answer;
}

async function recordClosing(
  deps: WebhookDeps,
  workspace: Workspace,
  { pullRequest }: VcsDelivery,
): Promise<JsonReply> {
  const project = (current: Workspace): object | undefined => {
    const { closed = [], ...known } = readBranchStatus(current);
    if (pullRequest === undefined || closed.includes(pullRequest.number)) return undefined;
    const pending = known.pending?.filter((each) => each.pullRequest?.number !== pullRequest.number);
    return {
      ...current.status,
      vcs: { ...known, pending, closed: [...closed, pullRequest.number].slice(-MAX_TRACKED) },
    };
  };
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), project, { confirm: true });
  return reply(
    200,
    'Closed',
    `workspace "${workspace.metadata.name}": the queued plans of the pull request are cancelled`,
  );
}
